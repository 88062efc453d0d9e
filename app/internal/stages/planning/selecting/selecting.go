// Package selecting decides which components a change reaches, directly or through their dependencies.
package selecting

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning/removals"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/deployable"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/snippet"
)

// Selector selects the components that one change reaches. It is a value, so a copy can ask about another change.
type Selector struct {
	Scope *scoping.Scope
	Left  *removals.Left
	// Findings is shared by all selectors of a scope.
	Findings *Findings

	// The files that differ between Base and Head select components.
	Base, Head string
	// Tried lists the commits with an unfinished apply. Differences from them select components too.
	Tried []string
	// Ahead has, by member, the commit to compare with in place of Base, because the member has applied it.
	Ahead map[string]string
	// These members, components and roots are selected even if they are unchanged.
	Unfinished []string
	Components []string
	Roots      map[string][]string
	// Paths is x-bot.plan.paths. If it is set, only a change that touches one of its globs selects anything.
	Paths []string

	// IgnoreRemoved accepts a removed root although nothing will destroy it.
	IgnoreRemoved bool
	// Partial says that only some of the selected members will be planned.
	Partial bool
}

// Findings is what the selections of one scope have learned from earlier commits.
type Findings struct {
	removed    []string // the steps without a state that the change stops declaring
	deletesEnv bool     // the change stops declaring the environment
	// reachedSince has, by commit of Selector.Ahead, the components that later changes reach.
	reachedSince map[string]map[string]bool
}

// NewFindings returns empty Findings.
func NewFindings() *Findings { return &Findings{reachedSince: map[string]map[string]bool{}} }

// ReachedSince reports whether the changes after a commit of Selector.Ahead reach a component.
func (f *Findings) ReachedSince(commit, component string) bool {
	return f.reachedSince[commit][component]
}

// FilterWaves filters the waves' components. Empty waves remain, to preserve numbering.
func FilterWaves(waves [][]string, wanted func(component string) bool) [][]string {
	out := make([][]string, len(waves))
	for i, wave := range waves {
		out[i] = slices.DeleteFunc(slices.Clone(wave), func(name string) bool { return !wanted(name) })
	}
	return out
}

// Select returns the components that the change affects in the environment, in the order to apply them. The warnings
// include those that it affects and that will not be applied.
func (sel Selector) Select(ctx context.Context) (graph.Selection, []string, error) {
	selection, warnings, err := sel.SelectChanged(ctx)
	if err != nil || len(sel.Scope.Removals) == 0 {
		return selection, warnings, err
	}
	removals.Order(sel.Scope, selection.Order())
	return sel.SelectChanged(ctx)
}

// SelectChanged is Select without ordering the removed roots.
func (sel Selector) SelectChanged(ctx context.Context) (graph.Selection, []string, error) {
	changes, err := sel.changes(ctx)
	if err != nil {
		return graph.Selection{}, nil, err
	}
	s := sel.Scope
	if s.ApplyBlocked != nil && sel.Scope.ForApply {
		return graph.Selection{}, nil, s.ApplyBlocked
	}
	var due []string
	if len(sel.Ahead) > 0 {
		if due, err = sel.due(ctx); err != nil {
			return graph.Selection{}, nil, err
		}
		changes.Components = append(changes.Components, due...)
	}
	if reached, _ := sel.reach(changes); len(sel.Unfinished) > 0 {
		unfinished := sel.unfinished()
		due = append(due, unfinished...)
		changes.Components = append(changes.Components, slices.DeleteFunc(unfinished, func(name string) bool { return reached[name] })...)
	}
	reached, indirect := sel.reach(changes)
	changes.Components = append(changes.Components, indirect...)
	selection, err := graph.SelectChanges(sel.Scope.Linked.Components, changes)
	if err != nil {
		return selection, nil, err
	}
	selection.Changed = lists.Without(selection.Changed, indirect)
	selection.Dependents = append(selection.Dependents, indirect...)
	slices.Sort(selection.Dependents)
	if len(sel.Ahead) > 0 {
		selection = sel.onlyDue(selection, due)
	}
	selection.Indeterminate = slices.DeleteFunc(selection.Indeterminate, func(name string) bool {
		return !slices.ContainsFunc(stepref.All(s.Components[name]), func(r stepref.Ref) bool { return s.Steps[r.ID()] != nil && s.Steps[r.ID()].Err != nil })
	})
	for _, name := range selection.Order() {
		if err := s.Conflicts[name]; err != nil {
			return selection, nil, err
		}
	}
	warnings := s.Warnings(selection.Order())
	if c := sel.Scope.Checkout; c != nil && c.Workspace != nil {
		warnings = append(warnings, declare.IdentityWarnings(c.Workspace)...)
	}
	for _, name := range selection.Unclaimed {
		root := sel.Scope.Linked.Roots[name]
		warnings = append(warnings, fmt.Sprintf("%s:%d: root %q has no component, so it is neither planned nor applied; name it in a component file, or %s",
			root.File, root.Line, name, snippet.PlainRoots(deployable.ConfigFile(sel.Scope.Linked)).Add()))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Skipped)) {
		if reached[name] {
			warnings = append(warnings, s.Skipped[name])
		}
	}
	if sel.Findings.deletesEnv {
		warnings = append(warnings, fmt.Sprintf("x-bot.envs no longer has environment %s. Its states keep its approval rules until their move is approved; move them first, unless the environment that gets them has the same rules", s.Env.Name))
		warnings = append(warnings, s.CentralWarnings()...)
	}
	for _, name := range sel.Findings.removed {
		if !sel.Scope.History.TracksStates() { // otherwise package removals handles the step
			warnings = append(warnings, fmt.Sprintf("no step deploys %s any more; what it deployed is not deleted", name))
		}
	}
	return selection, warnings, nil
}
