package main

import (
	"context"

	"github.com/chant-bot/chant/app/cli"
)

type driftCmd struct{ cli.DriftOptions }

// Run implements the command.
func (c *driftCmd) Run(ctx context.Context, h *cli.Host) error {
	return h.Control(ctx, c.DriftOptions.Run, cli.FollowOptions{}, func(ctx context.Context) error {
		return cli.Drift(ctx, h, c.DriftOptions)
	})
}
