package planning

import (
	"cmp"

	"github.com/chant-bot/chant/engine/project"
)

// UpstreamOf returns, for each member of some components, the members that it depends on or reads.
func (s *Session) UpstreamOf(components []string) map[string][]string {
	all := map[string][]string{}
	for _, name := range components {
		for _, ref := range MembersOf(cmp.Or(s.components[name], &project.Component{})) {
			all[ref.Member()] = s.upstreamOf(name, ref.Index)
		}
	}
	return all
}
