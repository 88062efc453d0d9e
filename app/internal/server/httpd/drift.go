package httpd

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
)

// addDrift adds the latest drift checks to a repository's environments. An environment that
// was applied elsewhere has a check but no run.
func addDrift(envs []pages.Env, checks []storage.Drift) []pages.Env {
	for _, d := range checks {
		i := slices.IndexFunc(envs, func(e pages.Env) bool { return e.Name == d.Env && e.Project == d.Project })
		if i < 0 {
			i, envs = len(envs), append(envs, pages.Env{Name: d.Env, Project: d.Project, Applied: d.Commit, Green: d.Commit})
		}
		envs[i].Drift = driftOf(d)
	}
	return envs
}

func driftOf(d storage.Drift) *pages.Drift {
	shown := &pages.Drift{Commit: d.Commit, CheckedAt: d.CheckedAt, CorrectedAt: d.CorrectedAt, Roots: d.Roots, Error: d.Error}
	const offered = 3
	for _, root := range d.Roots[:min(len(d.Roots), offered)] {
		line := "chant correct " + d.Env + " " + root
		if d.Project != "" {
			line += " --member " + d.Project
		}
		shown.Commands = append(shown.Commands, line)
	}
	if d.RunID != 0 {
		shown.RunURL = runURL(d.RunID)
	}
	return shown
}

// driftByRoot returns the result of each root that a check has one for.
func driftByRoot(d storage.Drift) map[string]string {
	results := map[string]string{}
	for _, name := range d.InSync {
		results[name] = "in-sync"
	}
	for _, name := range d.Roots {
		results[name] = "drifted"
	}
	return results
}
