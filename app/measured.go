package app

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/chant-bot/chant/app/internal/server/metrics"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/store"
)

// measured returns the handler of the metrics. It reads the queue, the processes and the ledgers on each request.
func (s *service) measured(where *sites, planners *drivers) http.Handler {
	look := func(ctx context.Context) (metrics.Now, error) {
		now := metrics.Now{Pending: -1, Running: planners.running()}
		now.Appended, now.Contended = where.clones.ledgerCounts()
		depths, err := queue.Depths(ctx, s.db)
		for _, d := range depths {
			now.Jobs = append(now.Jobs, metrics.Jobs{Kind: d.Kind, State: d.State, Count: d.Jobs})
		}
		pending, pendingErr := store.NewDeliveries(s.db).CountPending(ctx)
		if pendingErr == nil {
			now.Pending = pending
		}
		var driftErr, unappliedErr, poolsErr error
		now.Queues, now.Workers, poolsErr = s.poolMetrics(ctx)
		repos, reposErr := where.active(ctx)
		now.Drift, driftErr = s.driftMetrics(ctx, repos)
		now.Unapplied, unappliedErr = s.unappliedMetrics(ctx, repos)
		return now, errors.Join(err, pendingErr, reposErr, driftErr, unappliedErr, poolsErr)
	}
	return s.metrics.Handler(look, func(ctx context.Context, err error) {
		s.log.WarnContext(ctx, "cannot read the database metrics", "error", err)
	})
}

// driftMetrics returns the stored drift checks of the served repositories.
func (s *service) driftMetrics(ctx context.Context, repos []store.Repo) (all []metrics.Drift, _ error) {
	seen := map[string]bool{} // a deleted repository keeps its row, and another can take its name
	for _, repo := range repos {
		name := repo.Instance.Host + "/" + repo.FullName()
		if seen[name] {
			continue
		}
		checks, err := s.jobs.Facts.Drift(ctx, repo.Key())
		if err != nil {
			return nil, err
		}
		for _, d := range checks {
			seen[name] = true
			all = append(all, metrics.Drift{Repository: name, Env: d.Env, Project: d.Project, Roots: len(d.Roots), Failed: d.Error != "", CheckedAt: d.CheckedAt})
		}
	}
	return all, nil
}

// unappliedMetrics returns the oldest waiting merges of the served repositories.
func (s *service) unappliedMetrics(ctx context.Context, repos []store.Repo) (all []metrics.Unapplied, _ error) {
	merges, err := storage.Unapplied(ctx, s.db)
	names := map[string]string{}
	for _, repo := range repos {
		names[repo.Key()] = repo.Instance.Host + "/" + repo.FullName()
	}
	for i, u := range merges { // a deleted repository keeps its rows, and another can take its name
		merges[i].RepoKey = names[u.RepoKey]
	}
	for _, u := range storage.OldestByReason(merges) {
		if u.RepoKey != "" {
			all = append(all, metrics.Unapplied{Repository: u.RepoKey, Env: u.Env, Project: u.Project, Reason: string(u.Reason), Age: time.Since(u.MergedAt)})
		}
	}
	return all, err
}
