package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
)

// doctorCmd runs on the server's machine, as its user and with its configuration.
type doctorCmd struct {
	cli.ConfigOptions

	Repositories []string       `arg:"" optional:"" name:"repository" help:"Repositories to check, as owner/name or host/owner/name. Default: all."`
	Branch       string         `placeholder:"NAME" help:"Check the files of this branch, before it is merged. Default: the default branch."`
	JSON         bool           `name:"json" help:"Print a JSON document."`
	Wait         time.Duration  `default:"30s" help:"How long to wait for the webhook of the test push."`
	Exercise     *string        `placeholder:"OWNER/SCRATCH" help:"Take one change through this scratch repository and the running server, instead of the usual checks. You approve and merge it."`
	Timeout      *time.Duration `placeholder:"DURATION" help:"With --exercise, how long to wait for each step. Default: 10m."`
}

func (c *doctorCmd) checkFlags() error {
	switch {
	case c.Wait <= 0:
		return cli.Misuse("--wait: want a positive duration, such as 30s")
	case c.Timeout != nil && c.Exercise == nil:
		return cli.Misuse("--timeout is only for --exercise")
	case c.Timeout != nil && *c.Timeout <= 0:
		return cli.Misuse("--timeout: want a positive duration, such as 10m")
	case c.Exercise != nil && (*c.Exercise == "" || c.Branch != "" || len(c.Repositories) > 0):
		return cli.Misuse("--exercise takes exactly one repository, and no --branch")
	}
	return nil
}

// Run implements the command.
func (c *doctorCmd) Run(ctx context.Context, h *cli.Host) error {
	if err := c.checkFlags(); err != nil {
		return err
	}
	settings, err := h.Settings(ctx, h.Source(c.Config, c.Set))
	if err != nil {
		return err
	}
	progress := func(text string) { fmt.Fprintln(h.Stderr, text) }
	if c.Exercise == nil {
		report, err := app.Doctor(ctx, settings, app.DoctorOptions{Repositories: c.Repositories, Branch: c.Branch, Wait: c.Wait, Progress: progress})
		if err != nil {
			return err
		}
		return printChecks(ctx, h, report, c.JSON, report)
	}
	options := app.ExerciseOptions{Repository: *c.Exercise, Wait: c.Wait, Progress: progress}
	if c.Timeout != nil {
		options.Timeout = *c.Timeout
	}
	report, err := app.Exercise(ctx, settings, options)
	if err != nil {
		return err
	}
	return printChecks(ctx, h, report.Summary(), c.JSON, report)
}

// printChecks prints the report as text, or the document as JSON.
func printChecks[T app.DoctorReport | app.ExerciseReport](ctx context.Context, h *cli.Host, report app.DoctorReport, asJSON bool, document T) (err error) {
	if ctx.Err() != nil {
		// After an interrupt, report only the cleanup. The other results would describe the interrupt, not the
		// installation.
		for _, r := range report.Checks {
			if r.Check == "cleanup" && r.Status != "ok" {
				err = errors.Join(err, fmt.Errorf("%s: %s; %s", r.Repository, r.Message, r.Fix))
			}
		}
		if err == nil {
			err = errors.New("no test ref remains")
		}
		return fmt.Errorf("interrupted; %w", err)
	}
	if asJSON {
		err = printJSON(h, document)
	} else {
		_, err = fmt.Fprint(h.Stdout, report.Text())
	}
	if err == nil && report.Failed() {
		return &cli.ExitError{Code: cli.Failed}
	}
	return err
}

func printJSON[T any](h *cli.Host, document T) error {
	out := json.NewEncoder(h.Stdout)
	out.SetEscapeHTML(false)
	out.SetIndent("", "  ")
	return out.Encode(document)
}
