package planning

import (
	"maps"
	"slices"
	"strings"
)

// renamedSince returns the new names of the members of before. A root goes with its state, and a command
// with the roots of its component.
func (s *scanned) renamedSince(before *scanned) map[string]string {
	renamed, claimsThen, claimsNow := map[string]string{}, before.project.Claims(), s.project.Claims()
	for _, old := range slices.Sorted(maps.Keys(before.roots)) {
		name := old
		if state := before.stateOf(old); s.roots[old] == nil || s.stateOf(old) != state {
			name = s.rootWith(old, state)
		}
		if name == "" {
			continue
		}
		if name != old {
			renamed[old] = name
		}
		if then, now := claimsThen[old], claimsNow[name]; then != now && s.commandsOf(then) == nil {
			for _, command := range before.commandsOf(then) {
				if successor := now + strings.TrimPrefix(command, then); slices.Contains(s.commandsOf(now), successor) {
					renamed[command] = successor
				}
			}
		}
	}
	return renamed
}

func (s *scanned) commandsOf(component string) (members []string) {
	for _, c := range s.project.Components {
		if c.Name != component {
			continue
		}
		for _, ref := range MembersOf(c) {
			if ref.Step().IsCommand() {
				members = append(members, ref.Member())
			}
		}
	}
	return members
}
