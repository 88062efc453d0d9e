package httpd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/sql/store"
)

// runToShow is askedRun without the approvals that have ended since the run stopped.
func (c *catalog) runToShow(r *http.Request) (store.Run, hosting.Run, store.Repo, error) {
	row, run, repo, err := c.askedRun(r)
	if err != nil {
		return row, run, repo, err
	}
	lapses, err := gather.LoadLapses(r.Context(), c.facts, repo.Repo, row.Env, row.Member)
	return row, lapses.In(run), repo, err
}

// lapsesOf reads those of some runs in one query, by run.
func (gr *gateReader) lapsesOf(ctx context.Context, runs []storage.ListedRun) (map[int64]gather.Lapses, error) {
	keys := make([]store.PostKey, len(runs))
	for i, run := range runs {
		keys[i] = store.PostKey{RepoKey: run.RepoKey, Target: gather.LapsesTarget(run.Env, run.Member)}
	}
	stored, err := gr.facts.Said.Hashes(ctx, keys)
	all := map[int64]gather.Lapses{}
	for key, text := range stored {
		var l gather.Lapses
		if err := json.Unmarshal([]byte(text), &l); err != nil {
			return nil, fmt.Errorf("reading %s: %w", key.Target, err)
		}
		all[l.Run] = l
	}
	return all, err
}
