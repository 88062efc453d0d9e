package app

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/server/jobs"
	"github.com/chant-bot/chant/app/internal/server/metrics"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/pools"
	"github.com/chant-bot/chant/sql/queue"
)

func layoutOf(c *config.Config) pools.Layout {
	return pools.Layout{Names: c.PoolNames(), Mapped: len(c.Pools) > 0, Own: c.Pool}
}

// needsIssuer reports whether this process needs the issuer of OIDC tokens. A worker needs it only if the credentials of
// its own pool have a cloud role.
func needsIssuer(c *config.Config) bool {
	own := func(e config.Credentials) bool { return c.Uses(e) && (e.Plan.HasRole() || e.Apply.HasRole()) }
	return layoutOf(c).Serves() && c.HasRoles() || slices.ContainsFunc(c.Credentials, own)
}

// poolOf returns the pool of an environment.
func (s *sites) poolOf(ctx context.Context, repoKey, env string) (string, error) {
	repo, err := s.repos.Get(ctx, repoKey)
	if err == nil {
		err = s.recallUnknown(ctx, repo.Repo)
	}
	if err != nil {
		return "", fmt.Errorf("finding the pool of %s: %w", env, err)
	}
	return s.config.PoolOf(poolName(s.listedAs, repo.Repo), env), nil
}

// poolName gives a repository the name that pools know it by. A listed name stays with it through a rename.
func poolName(listedAs func(engine.Repo) (engine.Repo, bool), repo engine.Repo) engine.Repo {
	if listed, named := listedAs(repo); named {
		return listed
	}
	return repo
}

// recallUnknown reads again which repositories the names in the settings refer to, unless repo's name is known to refer
// to repo. Another process may have resolved the names.
func (s *sites) recallUnknown(ctx context.Context, repo engine.Repo) error {
	s.mu.Lock()
	known := s.served[listing(repo)] == repo.Key()
	s.mu.Unlock()
	if known {
		return nil
	}
	return s.recall(ctx)
}

// onlyProbes hides all but the health checks and the metrics, for a worker.
func onlyProbes(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !slices.Contains([]string{"/healthz", "/readyz", "/metrics"}, r.URL.Path) {
			http.Error(w, "this process is a worker, and has no webhooks or pages", http.StatusNotFound)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// maintainClones does for a worker what the sweep does for a server.
func (s *service) maintainClones(ctx context.Context) {
	if layoutOf(s.config).Serves() {
		return
	}
	if err := s.clones.maintain(ctx); err != nil && ctx.Err() == nil {
		s.log.WarnContext(ctx, "cannot pack the clones", "error", err)
	}
}

// poolMetrics includes empty queues and pools without workers, because an autoscaler needs their zeros.
func (s *service) poolMetrics(ctx context.Context) (queues []metrics.Queue, workers map[string]int, _ error) {
	loads, err := queue.Loads(ctx, s.db)
	if err != nil {
		return nil, nil, err
	}
	if workers, err = queue.Workers(ctx, s.db); err != nil {
		return nil, nil, err
	}
	layout := layoutOf(s.config)
	for _, pool := range layout.Names {
		workers[pool] += 0
		for _, work := range jobs.PoolQueues() {
			name := layout.Queue(work, pool)
			queues = append(queues, metrics.Queue{Name: name, Pool: pool, Waiting: loads[name].Waiting, Running: loads[name].Running})
			delete(loads, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(loads)) {
		queues = append(queues, metrics.Queue{Name: name, Waiting: loads[name].Waiting, Running: loads[name].Running})
	}
	return queues, workers, nil
}
