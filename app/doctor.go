package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/install/doctor"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/sql/store"
)

// DoctorOptions are the inputs of Doctor.
type DoctorOptions struct {
	// Repositories limits the checks. Empty means the named ones, and the matches with a declaration.
	Repositories []string
	// Branch has the files to check. Empty means the default branch.
	Branch string
	// Wait is how long a webhook may take to arrive.
	Wait     time.Duration
	Progress func(text string)
}

// DoctorReport has the result of every check.
type DoctorReport = doctor.Report

// Doctor checks an installation. It may run beside the server.
func Doctor(ctx context.Context, c *config.Config, o DoctorOptions) (report DoctorReport, err error) {
	for _, name := range o.Repositories {
		if repo, err := c.Named(name); err != nil || !c.Allows(repo) {
			return report, fmt.Errorf("%s is not a served repository; chant config print lists them", name)
		}
	}
	connections, err := connect(c, direct)
	if err != nil {
		return report, &config.Invalid{What: "connecting to the forge", Err: err}
	}
	where, planners := &sites{config: c, forges: connections, now: time.Now, served: map[string]string{}}, newDrivers(c, nil, newSlots(c.Workers))
	readers := &credentials.ModuleTokens{Listed: c.Modules(), Forge: connections.For, Now: time.Now}
	load := func(ctx context.Context, a stage.Access) ([]string, error) {
		pairs, err := configuredCredentials{config: c}.withoutTokens(ctx, a)
		if err == nil && c.Lists(a.Repo) {
			_, err = readers.Add(ctx, pairs) // only check that module tokens can be made; do not list them
		}
		return pairs, err
	}
	startChecks := func() error {
		if wall, err := exec.DetectWall(ctx, c.Isolation); err == nil { // another check reports a missing sandbox
			return errors.Join(prerequisites(c), tryPolicies(ctx, c, wall))
		}
		return prerequisites(c)
	}
	d := &doctor.Doctor{
		Config: c, Prerequisites: startChecks, Forge: connections.For, GitAuth: where.gitAuth,
		Credentials: load, Wait: o.Wait, Progress: o.Progress,
		Branch: o.Branch, Partial: len(o.Repositories) > 0,
		Planner: func(binary string) terraform.Config {
			return planners.settings(engine.Repo{}, "", binary, stage.ForPlan)
		},
	}
	d.DB, d.DBErr = openExisting(ctx, c)
	if d.DBErr == nil {
		defer func() { err = errors.Join(err, d.DB.Close()) }()
		where.settings = store.NewSettings(d.DB)
		_ = where.recall(ctx) // only adds renamed repositories; another check reports database errors
	}
	if !d.Partial {
		var matches []string
		d.Matches, err = where.installedMatches(ctx)
		if err == nil {
			matches, err = where.declaredAmong(ctx, d.Matches)
		}
		if err != nil {
			return report, fmt.Errorf("finding the repositories that match a pattern: %w; name a repository to check it", err)
		}
		o.Repositories = append(c.NamedRepositories(), matches...)
	}
	return d.Run(ctx, o.Repositories), nil
}
