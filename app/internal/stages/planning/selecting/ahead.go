package selecting

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/lists"
)

// unfinished returns the enabled components of the members in sel.Unfinished.
func (sel Selector) unfinished() (names []string) {
	for _, c := range sel.Scope.Linked.Components {
		if !c.Disabled && slices.ContainsFunc(stepref.Members(c), func(ref stepref.Ref) bool { return slices.Contains(sel.Unfinished, ref.Member()) }) {
			names = append(names, c.Name)
		}
	}
	return names
}

// due returns the components that have changed since the commits that their members last applied.
func (sel Selector) due(ctx context.Context) (names []string, err error) {
	byBase := map[string][]string{}
	for _, c := range sel.Scope.Linked.Components {
		for _, ref := range stepref.Members(c) {
			base := cmp.Or(sel.Ahead[ref.Member()], sel.Base)
			byBase[base] = append(byBase[base], c.Name)
		}
	}
	for _, base := range slices.Sorted(maps.Keys(byBase)) {
		since := sel
		since.Base = base
		changes, err := since.changes(ctx)
		if err != nil {
			return nil, err
		}
		reached, _ := sel.reach(changes)
		sel.Findings.reachedSince[base] = reached
		names = lists.Union(names, slices.DeleteFunc(byBase[base], func(name string) bool { return !reached[name] }))
	}
	return names, nil
}

// onlyDue removes the components that are up to date from a selection. The waves keep their numbers, because gates and
// pipeline jobs are named after them.
func (sel Selector) onlyDue(selection graph.Selection, due []string) graph.Selection {
	reached, _ := sel.reach(graph.Changes{Components: due})
	current := func(name string) bool { return !reached[name] }
	selection.Changed = slices.DeleteFunc(selection.Changed, current)
	selection.Dependents = slices.DeleteFunc(selection.Dependents, current)
	selection.Waves = FilterWaves(selection.Waves, func(name string) bool { return reached[name] })
	return selection
}
