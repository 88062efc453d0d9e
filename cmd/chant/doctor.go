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

	Repositories []string      `arg:"" optional:"" name:"repository" help:"Repositories to check, as owner/name or host/owner/name. Default: all."`
	Branch       string        `placeholder:"NAME" help:"Check the files of this branch, before it is merged. Default: the default branch."`
	JSON         bool          `name:"json" help:"Print a JSON document."`
	Wait         time.Duration `default:"30s" help:"How long to wait for the webhook of the test push."`
}

// Run implements the command.
func (c *doctorCmd) Run(ctx context.Context, h *cli.Host) error {
	if c.Wait <= 0 {
		return cli.Misuse("--wait: want a positive duration, such as 30s")
	}
	settings, err := h.LoadSettings(ctx, h.Source(c.Config, c.Set))
	if err != nil {
		return err
	}
	report, err := app.Doctor(ctx, settings, app.DoctorOptions{
		Repositories: c.Repositories, Branch: c.Branch, Wait: c.Wait, Progress: func(text string) { fmt.Fprintln(h.Stderr, text) },
	})
	if err != nil {
		return err
	}
	if ctx.Err() != nil {
		// The other results describe the interrupt, not the installation.
		for _, r := range report.Checks {
			if r.Check == "cleanup" {
				err = errors.Join(err, fmt.Errorf("%s: %s; %s", r.Repository, r.Message, r.Fix))
			}
		}
		if err == nil {
			err = errors.New("no test ref remains")
		}
		return fmt.Errorf("interrupted; %w", err)
	}
	if c.JSON {
		out := json.NewEncoder(h.Stdout)
		out.SetEscapeHTML(false)
		out.SetIndent("", "  ")
		err = out.Encode(report)
	} else {
		_, err = fmt.Fprint(h.Stdout, report.Text())
	}
	if err == nil && report.Failed() {
		return &cli.ExitError{Code: cli.Failed}
	}
	return err
}
