package httpd

import (
	"context"
	"net/http"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/sql/store"
)

// runToShow is like askedRun, but omits the approvals that were revoked or became invalid after the run stopped.
func (c *catalog) runToShow(r *http.Request) (store.Run, hosting.Run, store.Repo, error) {
	row, run, repo, err := c.askedRun(r)
	if err != nil {
		return row, run, repo, err
	}
	lapses, err := gather.LapsesFact(row.Env, row.Project).Load(r.Context(), c.facts, repo.Repo)
	return row, lapses.In(run), repo, err
}

// lapsesOf reads, by run ID and in one query, the approvals that became invalid after some runs stopped.
func (gr *gateReader) lapsesOf(ctx context.Context, runs []storage.ListedRun) (map[int64]gather.Lapses, error) {
	keys := make([]storage.RepoFact[gather.Lapses], len(runs))
	for i, run := range runs {
		keys[i] = storage.FactOf(run.RepoKey, gather.LapsesFact(run.Env, run.Project))
	}
	stored, err := storage.LoadFacts(ctx, gr.facts.DB, keys)
	all := map[int64]gather.Lapses{}
	for _, l := range stored {
		all[l.Run] = l
	}
	return all, err
}
