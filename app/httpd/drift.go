package httpd

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/web"
)

// addDrift adds the latest drift checks to a repository's environments. An environment that
// was applied elsewhere has a check but no run.
func (s *Server) addDrift(ctx context.Context, repoKey string, envs []web.Env) ([]web.Env, error) {
	checks, err := s.Facts.Drift(ctx, repoKey)
	for _, d := range checks {
		i := slices.IndexFunc(envs, func(e web.Env) bool { return e.Name == d.Env && e.Member == d.Member })
		if i < 0 {
			i, envs = len(envs), append(envs, web.Env{Name: d.Env, Member: d.Member, Applied: d.Commit, Green: d.Commit})
		}
		envs[i].Drift = &web.Drift{Commit: d.Commit, CheckedAt: d.CheckedAt, Roots: d.Roots, Error: d.Error}
		if d.RunID != 0 {
			envs[i].Drift.RunURL = runURL(d.RunID)
		}
	}
	return envs, err
}
