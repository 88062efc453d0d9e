package main

import (
	"cmp"
	"context"

	"github.com/chant-bot/chant/app/cli"
)

type ciCmd struct {
	Run       ciRunCmd     `cmd:"" help:"Run one stage, as a CI job does: plan, record, apply, comment or queue."`
	Tick      tickCmd      `cmd:"" help:"Read the checks of recent commits and push their ci/green and ci/revoked tags."`
	Due       dueCmd       `cmd:"" help:"List the generated GitHub workflows whose apply is due, after reading the comments about their green commit."`
	LastGreen lastGreenCmd `cmd:"" help:"Print the newest green commit; nothing is fetched."`
	Serve     ciServeCmd   `cmd:"" help:"Poll the repository and run the stages, without CI jobs or webhooks."`
}

type ciServeCmd struct {
	cli.CIServeOptions

	Environment string `arg:"" optional:"" help:"Same as --env."`
}

// Run implements the command.
func (c *ciServeCmd) Run(ctx context.Context, h *cli.Host) error {
	c.Env = cmp.Or(c.Environment, c.Env)
	return cli.CIServe(ctx, h, c.CIServeOptions)
}

type ciRunCmd struct {
	Plan    runPlanCmd    `cmd:"" help:"Plan the pull request of this job."`
	Record  runRecordCmd  `cmd:"" help:"Record the branch's new merges. Applies nothing."`
	Apply   runApplyCmd   `cmd:"" help:"Apply the newest green commit, or the one GREEN_SHA names."`
	Comment runCommentCmd `cmd:"" help:"Answer the commands in comments, such as approve, revoke, apply, freeze and replace. Runs no code of the repository."`
	Queue   runQueueCmd   `cmd:"" help:"Set the plan status of a merge queue's commit to success. Plans nothing."`
}

type runQueueCmd struct{ cli.QueueOptions }

// Run implements the command.
func (c *runQueueCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.JobQueue(ctx, h, c.QueueOptions)
}

type dueCmd struct{}

// Run implements the command.
func (*dueCmd) Run(ctx context.Context, h *cli.Host) error { return cli.DueApplies(ctx, h) }

type runCommentCmd struct{ cli.CommentOptions }

// Run implements the command.
func (c *runCommentCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.JobComment(ctx, h, c.CommentOptions)
}

type runPlanCmd struct {
	cli.PlanOptions

	ReportURL later `hidden:"" name:"report-url" instead:"read the report files"`
}

// Run implements the command.
func (c *runPlanCmd) Run(ctx context.Context, h *cli.Host) error {
	delayFirstCollection()
	return h.Control(ctx, c.PlanOptions.Run, cli.FollowOptions{}, func(ctx context.Context) error {
		return cli.JobPlan(ctx, h, c.PlanOptions)
	})
}

type runRecordCmd struct{ cli.RecordOptions }

// Run implements the command.
func (c *runRecordCmd) Run(ctx context.Context, h *cli.Host) error {
	delayFirstCollection()
	return h.Control(ctx, c.RecordOptions.Run, cli.FollowOptions{}, func(controlled context.Context) error {
		// Stop at once: an interrupted plan must not be recorded as a failed one.
		controlled, stop := context.WithCancel(controlled)
		defer stop()
		defer context.AfterFunc(ctx, stop)()
		return cli.JobRecord(controlled, h, c.RecordOptions)
	})
}

type runApplyCmd struct {
	cli.ApplyOptions
	laterApply
}

// Run implements the command.
func (c *runApplyCmd) Run(ctx context.Context, h *cli.Host) error {
	delayFirstCollection()
	return h.Control(ctx, c.ApplyOptions.Run, c.FollowOptions, func(ctx context.Context) error {
		return cli.JobApply(ctx, h, c.ApplyOptions)
	})
}

type tickCmd struct{ cli.TickOptions }

// Run implements the command.
func (c *tickCmd) Run(ctx context.Context, h *cli.Host) error { return cli.Tick(ctx, h, c.TickOptions) }

type lastGreenCmd struct{ cli.LastGreenOptions }

// Run implements the command.
func (c *lastGreenCmd) Run(ctx context.Context, h *cli.Host) error {
	return cli.LastGreen(ctx, h, c.LastGreenOptions)
}
