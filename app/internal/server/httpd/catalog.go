package httpd

import (
	"context"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/sql/store"
)

// catalog reads repositories, plans and runs from the database, for the pages and the API.
type catalog struct {
	facts   *storage.Facts
	reports store.Reports
	repos   store.Repos
	served  func(context.Context, []store.Repo) ([]store.Repo, error)
}

// readableRepos lists the served repositories that the viewer may read.
func (c *catalog) readableRepos(r *http.Request) ([]store.Repo, error) {
	repos, err := c.repos.List(r.Context())
	repos = slices.DeleteFunc(repos, func(repo store.Repo) bool { return !viewerOf(r).reads(repo.Key()) })
	if err != nil || c.served == nil {
		return repos, err
	}
	return c.served(r.Context(), repos)
}

// mostTargets limits the environments that the overview shows, over all repositories and workspace projects.
const mostTargets = 1000

// newestRuns returns the newest run of each environment and workspace project.
func (c *catalog) newestRuns(r *http.Request) ([]storage.ListedRun, error) {
	runs, err := c.facts.NewestRuns(r.Context(), mostTargets)
	return slices.DeleteFunc(runs, func(run storage.ListedRun) bool { return !viewerOf(r).reads(run.RepoKey) }), err
}

// askedRun returns the run that a request names, as a database row and decoded, and its repository.
func (c *catalog) askedRun(r *http.Request) (row store.Run, kept hosting.Run, repo store.Repo, err error) {
	id, err := pathID(r)
	if err != nil {
		return row, kept, repo, err
	}
	if row, err = c.facts.Runs.Get(r.Context(), id); err != nil {
		return row, kept, repo, err
	}
	if err = checkLink(r, row.Commit); err != nil {
		return row, kept, repo, err
	}
	if kept, err = c.facts.Run(r.Context(), id); err != nil {
		return row, kept, repo, err
	}
	repo, err = c.repos.Get(r.Context(), row.RepoKey)
	return row, kept, repo, err
}

// scanRuns calls more with each run before an ID, newest first, until it returns false.
func (c *catalog) scanRuns(ctx context.Context, before int64, more func(storage.ListedRun) bool) error {
	const batch = 500
	for {
		runs, err := c.facts.ListRuns(ctx, before, batch)
		if err != nil {
			return err
		}
		for _, run := range runs {
			if !more(run) {
				return nil
			}
			before = run.ID
		}
		if len(runs) < batch {
			return nil
		}
	}
}

// allNewestRuns is newestRuns without its limit.
func (c *catalog) allNewestRuns(r *http.Request) ([]storage.ListedRun, error) {
	runs, err := c.facts.NewestRuns(r.Context(), mostTargets)
	if len(runs) == mostTargets {
		seen := map[store.RunTarget]bool{}
		for _, run := range runs {
			seen[run.RunTarget] = true
		}
		err = c.scanRuns(r.Context(), runs[len(runs)-1].ID, func(run storage.ListedRun) bool {
			if !seen[run.RunTarget] {
				seen[run.RunTarget] = true
				runs = append(runs, run)
			}
			return true
		})
	}
	return slices.DeleteFunc(runs, func(run storage.ListedRun) bool { return !viewerOf(r).reads(run.RepoKey) }), err
}

func (c *catalog) reposByKey(ctx context.Context) (map[string]store.Repo, error) {
	repos, err := c.repos.List(ctx)
	byKey := make(map[string]store.Repo, len(repos))
	for _, repo := range repos {
		byKey[repo.Key()] = repo
	}
	return byKey, err
}

func (c *catalog) askedPlan(r *http.Request) (row store.Plan, plan hosting.Plan, repo store.Repo, err error) {
	id, err := pathID(r)
	if err == nil {
		row, plan, err = c.facts.Plan(r.Context(), id)
	}
	if err == nil {
		err = checkLink(r, row.Head)
	}
	if err == nil {
		repo, err = c.repos.Get(r.Context(), row.RepoKey)
	}
	return row, plan, repo, err
}
