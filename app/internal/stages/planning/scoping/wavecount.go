package scoping

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
)

// CountWaves returns the number of waves of a change to every component of an environment.
// It reads the files in dir, since remote state adds dependencies.
func CountWaves(dir string, p project.Project, env project.Env) (int, error) {
	scanner := scanning.Scanner{Env: env}
	found, err := scanner.Scan(&repository.Checkout{Dir: dir}, p)
	if err != nil {
		return 0, err
	}
	s := &Scope{
		Scan: found, Env: env,
		Components: map[string]*project.Component{}, Unordered: map[string][]string{}, warnings: map[string][]string{},
	}
	for _, c := range p.Components {
		s.Components[c.Name] = c
		if !env.Deploys(c) {
			s.exclude(c, "in another environment")
		}
	}
	s.linkRemoteStates()
	all, err := graph.SelectChanges(slices.Collect(maps.Values(s.Components)), graph.Changes{Components: slices.Sorted(maps.Keys(s.Components))})
	return len(all.Waves), err
}
