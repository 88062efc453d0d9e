package main

import (
	"context"

	"github.com/chant-bot/chant/app/cli"
)

type initCmd struct{ cli.InitOptions }

// Run implements the command.
func (c *initCmd) Run(ctx context.Context, h *cli.Host) error { return cli.Init(ctx, h, c.InitOptions) }
