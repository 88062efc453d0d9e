package main

import (
	"context"

	"github.com/chant-bot/chant/app/cli"
)

type lifecycleCmd struct {
	Plan lifecyclePlanCmd `cmd:"" help:"Plan all steps of an environment except Terraform roots. Changes nothing."`
}

type lifecyclePlanCmd struct{ cli.LifecyclePlanOptions }

// Run implements the command.
func (c *lifecyclePlanCmd) Run(ctx context.Context, h *cli.Host) error {
	return h.Control(ctx, c.LifecyclePlanOptions.Run, cli.FollowOptions{}, func(ctx context.Context) error {
		return cli.LifecyclePlan(ctx, h, c.LifecyclePlanOptions)
	})
}
