package main

import (
	"context"

	"github.com/chant-bot/chant/app/cli"
)

// laterDeploy has the flags of a deployment that chant does not support, and refuses by name.
type laterDeploy struct {
	SeedOutputs later `hidden:"" instead:"outputs are read from the roots themselves"`
	DumpOutputs later `hidden:"" instead:"--json prints the outputs"`
	Sandbox     later `hidden:"" instead:"use --isolation"`
	Param       later `hidden:"" instead:"declare x-bot.envs[].vars"`
	ParamsFile  later `hidden:"" instead:"declare x-bot.envs[].vars"`
}

type fanOutCmd struct {
	cli.FanOutOptions
	laterDeploy
}

// Run implements the command.
func (c *fanOutCmd) Run(ctx context.Context, h *cli.Host) error {
	return h.Control(ctx, c.FanOutOptions.Run, c.FollowOptions, func(ctx context.Context) error {
		return cli.FanOut(ctx, h, c.FanOutOptions)
	})
}

type runCmd struct {
	cli.RunOfOptions
	laterDeploy

	Op string `arg:"" optional:"" name:"op" help:"Op to run, from the committed file OP.op.yaml or OP.op.json."`

	DigestFile later `hidden:"" instead:"omit it"`
}

// Run implements the command.
func (c *runCmd) Run(ctx context.Context, h *cli.Host) error {
	return h.Control(ctx, c.RunOfOptions.Run, c.FollowOptions, func(ctx context.Context) error {
		if c.Op != "" {
			return cli.RunOp(ctx, h, c.Op, c.RunOfOptions)
		}
		return cli.RunComponents(ctx, h, c.RunOfOptions)
	})
}

type releaseCmd struct{ cli.ReleaseOptions }

// Run implements the command.
func (c *releaseCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.Release(ctx, h, c.ReleaseOptions)
}

type releaseStatusCmd struct{ cli.ReleaseStatusOptions }

// Run implements the command.
func (c *releaseStatusCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.ReleaseStatus(ctx, h, c.ReleaseStatusOptions)
}

type pullEnvCmd struct{ cli.PullEnvOptions }

// Run implements the command.
func (c *pullEnvCmd) Run(ctx context.Context, h *cli.Host) error {
	return h.Control(ctx, c.PullEnvOptions.Run, cli.FollowOptions{}, func(ctx context.Context) error {
		return cli.PullEnv(ctx, h, c.PullEnvOptions)
	})
}

type promoteCmd struct {
	cli.PromoteOptions

	From        later `hidden:"" instead:"deploy what was merged: add --release"`
	Component   later `hidden:"" instead:"deploy what was merged: add --release"`
	Digest      later `hidden:"" instead:"deploy what was merged: add --release"`
	SeedOutputs later `hidden:"" instead:"outputs are read from the roots themselves"`
	Sandbox     later `hidden:"" instead:"use --isolation"`
	Param       later `hidden:"" instead:"declare x-bot.envs[].vars"`
	ParamsFile  later `hidden:"" instead:"declare x-bot.envs[].vars"`
}

// Run implements the command.
func (c *promoteCmd) Run(ctx context.Context, h *cli.Host) error {
	return h.Control(ctx, c.PromoteOptions.Run, c.FollowOptions, func(ctx context.Context) error {
		return cli.Promote(ctx, h, c.PromoteOptions)
	})
}
