package main

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
)

type rulesCmd struct {
	Check rulesCheckCmd `cmd:"" help:"Validate proposed rules, and list the environments, pull requests and merges that they would affect. It changes nothing. It fails if an environment could not apply, or a repository cannot be read."`
}

// rulesCheckCmd runs on the server's machine, as its user and with its configuration.
type rulesCheckCmd struct {
	cli.ConfigOptions

	File string `arg:"" help:"Proposed settings: a whole configuration file, or one that has only rules."`
	JSON bool   `name:"json" help:"Print a JSON document."`
}

// Run implements the command.
func (c *rulesCheckCmd) Run(ctx context.Context, h *cli.Host) error {
	if c.File == "" {
		return cli.Misuse("name the file with the proposed settings")
	}
	settings, err := h.Settings(ctx, h.Source(c.Config, c.Set))
	if err != nil {
		return err
	}
	report, err := app.CheckRules(ctx, settings, h.Source(c.File, c.Set))
	if err != nil {
		return err
	}
	if c.JSON {
		err = printJSON(h, report)
	} else {
		_, err = fmt.Fprint(h.Stdout, report.Text())
	}
	if err == nil && report.Failed() {
		return &cli.ExitError{Code: cli.Failed}
	}
	return err
}
