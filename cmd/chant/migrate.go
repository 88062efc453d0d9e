package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/sql/store"
)

// migrateCmd works on the database that a server is configured with, or on the
// one it is told.
type migrateCmd struct {
	cli.ConfigOptions

	From string `placeholder:"FILE" type:"existingfile" help:"SQLite database to move into an empty PostgreSQL database. Stop the server first."`
	To   string `placeholder:"URL" help:"URL of the target PostgreSQL database, without a password. Default: the configured one. The password comes from CHANT_DATABASE_PASSWORD (a value or file:PATH) or from PostgreSQL's usual settings."`
}

// Run implements the command.
func (c *migrateCmd) Run(ctx context.Context, h *cli.Host) error {
	if c.To != "" && c.From == "" {
		return cli.Misuse("--to: give the source database with --from")
	}
	source, err := c.source(ctx, h)
	if err != nil {
		return err
	}
	if c.From == "" {
		if err := app.Migrate(ctx, source); err != nil {
			return err
		}
		_, err = fmt.Fprintln(h.Stdout, "the schema is up to date")
		return err
	}
	if !store.IsURL(source) {
		return cli.Misuse("--to: give the postgres:// URL of the database to move into; to move an SQLite database, copy its file")
	}
	tables, err := app.MoveDatabase(ctx, c.From, source)
	if _, ok := errors.AsType[*store.OccupiedError](err); ok {
		return &cli.ExitError{Code: cli.Refused, Err: err}
	}
	if err != nil {
		return err
	}
	for _, t := range tables {
		if _, err := fmt.Fprintf(h.Stdout, "%s: %d\n", t.Name, t.Rows); err != nil {
			return err
		}
	}
	return nil
}

// source is the database to work on, with its password.
func (c *migrateCmd) source(ctx context.Context, h *cli.Host) (string, error) {
	if c.To == "" {
		// The stored settings are not in the target database yet.
		src := h.Source(c.Config, c.Set)
		src.AllowSetup = c.From != "" || c.Config != ""
		settings, err := h.Settings(ctx, src)
		if err != nil {
			return "", err
		}
		return settings.DataSource(), nil
	}
	if !store.IsURL(c.To) {
		return "", cli.Misuse("--to: want a URL such as postgres://chant@db.example.com/chant")
	}
	source, err := config.DataSourceAt(c.To, h.Dir, h.Environ)
	if err != nil {
		return "", cli.Misuse("--to: %w", err)
	}
	return source, nil
}
