package main

import (
	"context"

	"github.com/chant-bot/chant/app/cli"
)

type componentsCmd struct {
	PRPlan  prPlanCmd  `cmd:"" name:"pr-plan" help:"Plan the merge of a pull request into its base branch."`
	PRApply prApplyCmd `cmd:"" name:"pr-apply" help:"Apply a green commit with the approvals of its merges."`

	PREnv pullEnvCmd `cmd:"" name:"pr-env" help:"Create, update or destroy a pull request's own environment."`

	Promote promoteCmd `cmd:"" help:"Deploy the merges since the last release, in an environment without applyOnMerge."`

	FanOut  fanOutCmd        `cmd:"" name:"fan-out" help:"Deploy changed components and their dependents in waves, without a pull request."`
	Release releaseCmd       `cmd:"" help:"Record that an artifact of a component was deployed."`
	Status  releaseStatusCmd `cmd:"" help:"List the latest release of each component in an environment."`
}

type prPlanCmd struct {
	cli.PlanOptions

	SeedOutputs later `hidden:"" instead:"outputs are read from the roots themselves"`
	ReportURL   later `hidden:"" name:"report-url" instead:"read the report files"`
}

// Run implements the command.
func (c *prPlanCmd) Run(ctx context.Context, h *cli.Host) error {
	delayFirstCollection()
	return h.Control(ctx, c.PlanOptions.Run, cli.FollowOptions{}, func(ctx context.Context) error {
		return cli.PlanPull(ctx, h, c.PlanOptions)
	})
}

// laterApply has the flags of an apply that chant does not support, and refuses by name.
type laterApply struct {
	PR later `hidden:"" name:"pr" instead:"a green commit belongs to every pull request it carries: use --green alone"`
}

type prApplyCmd struct {
	cli.ApplyOptions
	laterApply
}

// Run implements the command.
func (c *prApplyCmd) Run(ctx context.Context, h *cli.Host) error {
	delayFirstCollection()
	return h.Control(ctx, c.ApplyOptions.Run, c.FollowOptions, func(ctx context.Context) error {
		return cli.ApplyGreen(ctx, h, c.ApplyOptions)
	})
}
