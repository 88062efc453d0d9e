package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/jobs"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/sql/store"
)

// CancelFilter selects the plan of a pull request, or the applies to an environment.
type CancelFilter = hosting.CancelFilter

// Cancel asks the servers that share a database to cancel a repository's queued and running
// plans or applies. It describes each one, and does not wait for them to stop.
func Cancel(ctx context.Context, c *config.Config, repository string, which CancelFilter, by string) (names []string, err error) {
	named, err := c.Named(repository)
	if err != nil {
		return nil, fmt.Errorf("repository %q: %w", repository, err)
	}
	d, err := openExisting(ctx, c)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	repos, err := store.NewRepos(d).List(ctx)
	if err != nil {
		return nil, err
	}
	repos = slices.DeleteFunc(repos, func(r store.Repo) bool {
		return r.Instance != named.Instance || !strings.EqualFold(r.FullName(), named.FullName())
	})
	if len(repos) == 0 {
		return nil, fmt.Errorf("unknown repository %q; use the name on the server's home page", repository)
	}
	// A deleted repository may have had the same name.
	repo := slices.MaxFunc(repos, func(a, b store.Repo) int { return a.UpdatedAt.Compare(b.UpdatedAt) }).Repo
	if names, err = jobs.Cancel(ctx, d, repo, which, by); err != nil || len(names) == 0 {
		return nil, err
	}
	return names, storage.New(d, time.Now).Audit(ctx, repo, hosting.AuditRow{
		Actor: by, Action: "cancel", Rule: "cancel on command", Result: "counted", Detail: strings.Join(names, ", "),
	})
}
