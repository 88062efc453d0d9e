package main

import (
	"context"

	"github.com/chant-bot/chant/app/cli"
)

type rootsCmd struct{ cli.RootsOptions }

// Run implements the command.
func (c *rootsCmd) Run(ctx context.Context, h *cli.Host) error {
	return h.Control(ctx, c.RootsOptions.Run, cli.FollowOptions{}, func(ctx context.Context) error {
		return cli.Roots(ctx, h, c.RootsOptions)
	})
}
