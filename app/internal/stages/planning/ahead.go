package planning

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
)

// unfinished returns the enabled components of the members in in.Unfinished.
func (in PlanInput) unfinished() (names []string) {
	for _, c := range in.Project.Components {
		if !c.Disabled && slices.ContainsFunc(MembersOf(c), func(ref StepRef) bool { return slices.Contains(in.Unfinished, ref.Member()) }) {
			names = append(names, c.Name)
		}
	}
	return names
}

// due returns the components that changed since their own commits.
func (in PlanInput) due(ctx context.Context) (names []string, err error) {
	byBase := map[string][]string{}
	for _, c := range in.Project.Components {
		for _, ref := range MembersOf(c) {
			base := cmp.Or(in.Ahead[ref.Member()], in.Base)
			byBase[base] = append(byBase[base], c.Name)
		}
	}
	for _, base := range slices.Sorted(maps.Keys(byBase)) {
		since := in
		since.Base = base
		changes, err := since.changes(ctx)
		if err != nil {
			return nil, err
		}
		reached, _ := in.scope.reach(changes)
		in.scope.reachedSince[base] = reached
		names = lists.Union(names, slices.DeleteFunc(byBase[base], func(name string) bool { return !reached[name] }))
	}
	return names, nil
}

// onlyDue leaves the components that are up to date out of a selection. The waves keep their
// numbers, which name gates and pipeline jobs.
func (s *scope) onlyDue(selection graph.Selection, due []string) graph.Selection {
	reached, _ := s.reach(graph.Changes{Components: due})
	current := func(name string) bool { return !reached[name] }
	selection.Changed, selection.Dependents = slices.DeleteFunc(selection.Changed, current), slices.DeleteFunc(selection.Dependents, current)
	selection.Waves = filterWaves(selection.Waves, func(name string) bool { return reached[name] })
	return selection
}

// Members returns the names of Identities.
func (s *Session) Members() (names []string) {
	for _, id := range s.Identities() {
		names = append(names, id.Name)
	}
	return names
}

// Upstream returns, for each member of a set, the members that it depends on or reads, directly or not.
// For a command, these include the rest of its component, whose changes it prepares or checks.
func (s *Session) Upstream(set *PlanSet) map[string][]string {
	all := map[string][]string{}
	for name, m := range set.Members {
		if upstream := s.upstreamOf(m.Component, m.Step); upstream != nil {
			all[name] = upstream
		}
	}
	return all
}

func (s *Session) upstreamOf(component string, step int) (members []string) {
	components := []string{component}
	for i := 0; i < len(components); i++ {
		c := cmp.Or(s.components[components[i]], &project.Component{})
		components = lists.Union(components, slices.Concat(c.Dependencies(), s.in.scope.unordered[c.Name]))
		for _, ref := range MembersOf(c) {
			if i > 0 || ref.Index != step && (StepRef{c, step}).Step().IsCommand() {
				members = append(members, ref.Member())
			}
		}
	}
	return members
}
