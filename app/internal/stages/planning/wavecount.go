package planning

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
)

// CountWaves returns the number of waves of a change to every component of an environment.
// It reads the files in dir, since remote state adds dependencies.
func CountWaves(dir string, p project.Project, env project.Env) (int, error) {
	found, err := PlanInput{Env: env}.scan(&repository.Checkout{Dir: dir}, p)
	if err != nil {
		return 0, err
	}
	s := &scope{
		scanned: found, env: env,
		components: map[string]*project.Component{}, unordered: map[string][]string{}, warnings: map[string][]string{},
	}
	for _, c := range p.Components {
		if s.components[c.Name] = c; !env.Deploys(c) {
			s.exclude(c, "in another environment")
		}
	}
	s.linkRemoteStates()
	all, err := graph.SelectChanges(slices.Collect(maps.Values(s.components)), graph.Changes{Components: slices.Sorted(maps.Keys(s.components))})
	return len(all.Waves), err
}
