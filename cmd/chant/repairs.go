package main

import (
	"context"

	"github.com/chant-bot/chant/app/cli"
)

type freezeCmd struct{ cli.FreezeOptions }

// Run implements the command.
func (c *freezeCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.Freeze(ctx, h, c.FreezeOptions)
}

type unfreezeCmd struct{ cli.FreezeOptions }

// Run implements the command.
func (c *unfreezeCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.Unfreeze(ctx, h, c.FreezeOptions)
}
