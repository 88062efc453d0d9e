package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
)

// cancelCmd writes to the server's database, so it needs the server's configuration.
type cancelCmd struct {
	cli.ConfigOptions

	Repository string `arg:"" help:"Repository, as owner/name or host/owner/name."`
	PR         int    `name:"pr" placeholder:"NUMBER" help:"Cancel the plan of this pull request."`
	Env        string `placeholder:"ENV" help:"Cancel the applies to this environment."`
}

// Run implements the command.
func (c *cancelCmd) Run(ctx context.Context, h *cli.Host) error {
	if c.PR < 0 || (c.PR == 0) == (c.Env == "") {
		return cli.Misuse("give either --pr NUMBER to cancel a plan, or --env ENV to cancel an apply")
	}
	settings, err := h.Settings(ctx, h.Source(c.Config, c.Set))
	if err != nil {
		return err
	}
	names, err := app.Cancel(ctx, settings, c.Repository, app.CancelFilter{Number: c.PR, Env: c.Env}, "operator:"+operator())
	for _, name := range names {
		fmt.Fprintln(h.Stdout, "cancelling", name)
	}
	if err == nil && len(names) == 0 {
		return &cli.ExitError{Code: cli.Refused, Err: errors.New("nothing to cancel: no such plan or apply is queued or running")}
	}
	return err
}
