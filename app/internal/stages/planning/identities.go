package planning

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/rootstate"
)

// Identities returns those of the environment's members, whether or not they are selected.
func (s *Session) Identities() (all []rootstate.Identity) {
	for _, name := range slices.Sorted(maps.Keys(s.components)) {
		if c := s.components[name]; !c.Disabled {
			for _, ref := range MembersOf(c) {
				all = append(all, rootstate.Identity{Name: ref.Member(), Component: name, State: s.stateHash(ref), Kind: s.statelessKind(ref)})
			}
		}
	}
	return all
}

func (s *Session) statelessKind(ref StepRef) string {
	if ref.Step().RootOf() != "" || s.in.scope.removalOf(ref) != nil {
		return ""
	}
	return ref.Step().Kind
}

func (s *Session) stateHash(ref StepRef) string {
	scope, root := s.in.scope, ref.Step().RootOf()
	if r := scope.removals[root]; r != nil {
		scope = r.old.in.scope
	}
	if scope.roots[root] == nil {
		return ""
	}
	return scope.stateOf(root).hash()
}

// hash is stored on the ledger, so its form must not change.
func (id stateID) hash() string {
	return rootstate.ShortHash(fmt.Sprintf("%s %q", id.location.ID(), id.settings))
}

// Former returns the environments that no longer exist, and whose states this one gets.
func (s *Session) Former() []string { return s.in.scope.former }
