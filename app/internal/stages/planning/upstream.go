package planning

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/util/lists"
)

// withDependencies appends the components that some depend on, directly or not.
func (s *Session) withDependencies(components []string) []string {
	all := slices.Clone(components)
	for i := 0; i < len(all); i++ {
		if c := s.components[all[i]]; c != nil {
			all = lists.Union(all, c.Dependencies())
		}
	}
	return all
}

// upstream returns the members of the components that some depend on, directly or not.
func (p *planner) upstream(components []string) (members []string) {
	for _, name := range p.withDependencies(components)[len(components):] {
		if c := p.components[name]; c != nil {
			for _, ref := range MembersOf(c) {
				members = append(members, ref.Member())
			}
		}
	}
	return members
}
