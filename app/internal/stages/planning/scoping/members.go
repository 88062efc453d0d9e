package scoping

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Members returns the names of the environment's members, whether or not they are selected.
func (s *Scope) Members() (names []string) {
	for _, id := range s.Identities() {
		names = append(names, id.Name)
	}
	return names
}

// UpstreamOfStep returns the members that a step depends on or reads, directly or not. For a command, they include the
// rest of its component.
func (s *Scope) UpstreamOfStep(component string, step int) (members []string) {
	components := []string{component}
	for i := 0; i < len(components); i++ {
		c := cmp.Or(s.Components[components[i]], &project.Component{})
		components = lists.Union(components, slices.Concat(c.Dependencies(), s.Unordered[c.Name]))
		for _, ref := range stepref.Members(c) {
			besideCommand := i == 0 && ref.Index != step && (stepref.Ref{Component: c, Index: step}).Step().IsCommand()
			if i > 0 || besideCommand {
				members = append(members, ref.Member())
			}
		}
	}
	return members
}

// Identities describes each of the environment's members, whether or not it is selected.
func (s *Scope) Identities() (all []rootstate.Identity) {
	for _, name := range slices.Sorted(maps.Keys(s.Components)) {
		if c := s.Components[name]; !c.Disabled {
			for _, ref := range stepref.Members(c) {
				all = append(all, rootstate.Identity{Name: ref.Member(), Component: name, State: s.stateHash(ref), Kind: s.statelessKind(ref)})
			}
		}
	}
	return all
}

func (s *Scope) statelessKind(ref stepref.Ref) string {
	if ref.Step().RootOf() != "" || s.RemovalOf(ref) != nil {
		return ""
	}
	return ref.Step().Kind
}

func (s *Scope) stateHash(ref stepref.Ref) string {
	scope := s
	root := ref.Step().RootOf()
	if r := scope.Removals[root]; r != nil {
		scope = r.Old
	}
	if scope.Roots[root] == nil {
		return ""
	}
	return scope.StateOf(root).Hash()
}

// Needs reports whether a component is upstream, or depends on it directly or not.
func (s *Scope) Needs(component, upstream string) bool {
	return slices.Contains(s.WithDependencies([]string{component}), upstream)
}

// WithDependencies returns the components, followed by all that they depend on, directly or not.
func (s *Scope) WithDependencies(components []string) []string {
	all := slices.Clone(components)
	for i := 0; i < len(all); i++ {
		if c := s.Components[all[i]]; c != nil {
			all = lists.Union(all, c.Dependencies())
		}
	}
	return all
}

// UpstreamOf returns, for each member of some components, the members that it depends on or reads.
func (s *Scope) UpstreamOf(components []string) map[string][]string {
	all := map[string][]string{}
	for _, name := range components {
		for _, ref := range stepref.Members(cmp.Or(s.Components[name], &project.Component{})) {
			all[ref.Member()] = s.UpstreamOfStep(name, ref.Index)
		}
	}
	return all
}
