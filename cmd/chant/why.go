package main

import (
	"context"

	"github.com/chant-bot/chant/app/cli"
)

type whyCmd struct{ cli.WhyOptions }

// Run implements the command.
func (c *whyCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.Why(ctx, h, c.WhyOptions)
}
