package planning

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/lists"
)

// upstream returns the members of the components that some depend on, directly or not.
func (p *planner) upstream(components []string) (members []string) {
	all := slices.Clone(components)
	for i := 0; i < len(all); i++ {
		c := p.components[all[i]]
		if c == nil {
			continue
		}
		if all = lists.Union(all, c.Dependencies()); i >= len(components) {
			for _, ref := range MembersOf(c) {
				members = append(members, ref.Member())
			}
		}
	}
	return members
}
