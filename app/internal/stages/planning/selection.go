package planning

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/deployable"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/app/internal/util/settings"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
)

// selectComponents returns what the change reaches in the environment, and warnings about
// what it reaches and is not applied. The caller has resolved in.
func (in PlanInput) selectComponents(ctx context.Context) (graph.Selection, []string, error) {
	selection, warnings, err := in.selectChanged(ctx)
	if err != nil || len(in.scope.removals) == 0 {
		return selection, warnings, err
	}
	in.orderRemovals(selection.Order())
	return in.selectChanged(ctx)
}

func (in PlanInput) selectChanged(ctx context.Context) (graph.Selection, []string, error) {
	changes, err := in.changes(ctx)
	if err != nil {
		return graph.Selection{}, nil, err
	}
	s := in.scope
	if s.held != nil && in.KeepTrees {
		return graph.Selection{}, nil, s.held
	}
	var due []string
	if len(in.Ahead) > 0 {
		if due, err = in.due(ctx); err != nil {
			return graph.Selection{}, nil, err
		}
		changes.Components = append(changes.Components, due...)
	}
	if reached, _ := s.reach(changes); len(in.Unfinished) > 0 {
		unfinished := in.unfinished()
		due = append(due, unfinished...)
		changes.Components = append(changes.Components, slices.DeleteFunc(unfinished, func(name string) bool { return reached[name] })...)
	}
	reached, indirect := s.reach(changes)
	changes.Components = append(changes.Components, indirect...)
	selection, err := graph.SelectChanges(in.Project.Components, changes)
	if err != nil {
		return selection, nil, err
	}
	selection.Changed = lists.Without(selection.Changed, indirect)
	selection.Dependents = append(selection.Dependents, indirect...)
	if slices.Sort(selection.Dependents); len(in.Ahead) > 0 {
		selection = s.onlyDue(selection, due)
	}
	selection.Indeterminate = slices.DeleteFunc(selection.Indeterminate, func(name string) bool {
		return !slices.ContainsFunc(StepsOf(s.components[name]), func(r StepRef) bool { return s.steps[r.id()] != nil && s.steps[r.id()].err != nil })
	})
	for _, name := range selection.Order() {
		if err := s.conflicts[name]; err != nil {
			return selection, nil, err
		}
	}
	warnings := s.warningsFor(selection.Order())
	if c := in.Checkout; c != nil && c.Workspace != nil {
		warnings = append(warnings, declare.IdentityWarnings(c.Workspace)...)
	}
	for _, name := range selection.Unclaimed {
		root := in.Project.Roots[name]
		warnings = append(warnings, fmt.Sprintf("%s:%d: root %q has no component, so it is neither planned nor applied; name it in a component file, or %s",
			root.File, root.Line, name, settings.PlainRoots(deployable.ConfigFile(in.Project)).Add()))
	}
	for _, name := range slices.Sorted(maps.Keys(s.skipped)) {
		if reached[name] {
			warnings = append(warnings, s.skipped[name])
		}
	}
	if s.deletesEnv {
		warnings = append(warnings, fmt.Sprintf("x-bot.envs no longer has environment %s. Its states keep its approval rules until their move is approved; move them first, unless the environment that gets them has the same rules", s.env.Name))
		warnings = append(warnings, s.centralWarnings()...)
	}
	for _, name := range s.removed {
		if !in.tracksStates() { // otherwise see findRemovedSteps
			warnings = append(warnings, fmt.Sprintf("no step deploys %s any more; what it deployed is not deleted", name))
		}
	}
	return selection, warnings, nil
}

// Select returns what the change from base to head reaches, and warnings about it.
func (s *Session) Select(ctx context.Context, base, head string, paths []string) (graph.Selection, []string, error) {
	in := s.in
	in.Base, in.Head, in.Paths = base, head, paths
	in.scope.history.base = base
	return in.selectComponents(ctx)
}

// Warnings returns what users should know when these components are selected.
func (s *Session) Warnings(components []string) []string { return s.in.scope.warningsFor(components) }

func (s *scanned) stepTouched(c *project.Component, files []string) bool {
	return len(s.steps) > 0 && slices.ContainsFunc(StepsOf(c), func(r StepRef) bool { return s.steps[r.id()] != nil && s.steps[r.id()].files.Touched(files) })
}

// changes finds the roots and components whose inputs differ, in any environment.
func (in PlanInput) changes(ctx context.Context) (graph.Changes, error) {
	s := in.scope
	ch := graph.Changes{Components: append(slices.Sorted(maps.Keys(s.moves)), in.Components...), Roots: slices.Collect(maps.Keys(in.Roots))}
	for _, r := range s.sortedRemovals() {
		ch.Components = append(ch.Components, r.component)
	}
	if in.States != nil && in.States.Rewrite != nil && in.States.Rewrite.Base == in.Base { // no commit says what is deployed
		for _, c := range in.Project.Components {
			if !c.Disabled {
				ch.Components = append(ch.Components, c.Name)
			}
		}
	}
	for _, from := range append([]string{in.Base}, in.Tried...) {
		files, err := in.changedFiles(ctx, from)
		if err != nil {
			return ch, err
		}
		if !touchesAny(in.Paths, files) {
			continue
		}
		for name, root := range s.roots {
			if root.Inputs.Touched(files) {
				ch.Roots = append(ch.Roots, name)
			}
		}
		for _, c := range in.Project.Components {
			if _, changed := slices.BinarySearch(files, c.File); !c.Plain && changed || s.stepTouched(c, files) {
				ch.Components = append(ch.Components, c.Name)
			}
		}
		declares := slices.ContainsFunc(files, s.declares)
		if !declares && !in.mayDropStateRead(ctx, from, ch.Roots, files) {
			continue
		}
		// A pull request's checkout also has what its base branch declared since the fork.
		if err := in.withCommit(ctx, cmp.Or(in.Onto, from), func(before *scanned) error {
			if before != nil {
				before.markSecretReaders(s.secretReaders)
			}
			if !declares {
				return nil
			}
			if s.compare(before, files, &ch); before == nil || in.tracksStates() || in.instance != nil || in.survey {
				return nil
			}
			return in.refuseDropped(ctx, before)
		}); err != nil {
			return ch, err
		}
	}
	slices.Sort(ch.Roots)
	ch.Roots = slices.Compact(ch.Roots)
	return ch, nil
}

// changedFiles returns the files that differ between a commit and Head, sorted. For a pull request, it adds the
// paths that those have after the merge, because the base branch may have moved them.
func (in PlanInput) changedFiles(ctx context.Context, from string) ([]string, error) {
	files, err := in.Site.Clone.ChangedFiles(ctx, from, in.Head)
	if err != nil || in.Onto == "" || in.Onto == from {
		return files, err
	}
	merged, err := in.Site.Clone.ChangedFiles(ctx, in.Onto, in.Checkout.Commit)
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(files, merged)))), err
}

func (s *scanned) declares(file string) bool {
	return project.IsDeclaration(file) || s.project.IsBackendFile(file) || s.project.RulesRead(file) ||
		slices.ContainsFunc(project.Globs(s.checkout.Workspace.Declaration), func(glob string) bool { return project.MatchGlob(glob, file) })
}

// compare adds what edits of the declarations changed. before is nil if they were invalid.
func (s *scope) compare(before *scanned, files []string, ch *graph.Changes) {
	if before == nil {
		ch.Components = append(ch.Components, s.project.TouchedBy(files)...)
		return
	}
	ch.Roots = append(ch.Roots, s.declared.project.RootsChangedSince(before.project)...)
	env, had := before.env(s.env.Name)
	_, has := s.scanned.env(s.env.Name)
	if had {
		s.deletesEnv = !has && before.checkout.Workspace.Declaration.HasEnvs() && len(s.envs) > 0
	}
	for _, c := range s.project.Components {
		if had && c.ChangedByEnv(env, s.env) || !had && has && s.env.Deploys(c) {
			ch.Components = append(ch.Components, c.Name)
		}
	}
	s.removed = lists.Union(s.removed, lists.Without(before.stacks(), s.stacks()))
}

// reach returns the components of all environments that changes affect. indirect lists
// those of this environment that did not change themselves.
func (s *scope) reach(changes graph.Changes) (reached map[string]bool, indirect []string) {
	followers, disabled := map[string][]string{}, map[string]bool{}
	for _, c := range s.project.Components {
		if c.Disabled {
			disabled[c.Name] = true
		}
		for _, upstream := range slices.Concat(s.components[c.Name].Dependencies(), s.unordered[c.Name]) {
			followers[upstream] = append(followers[upstream], c.Name)
		}
	}
	queue := slices.Clone(changes.Components)
	for _, root := range changes.Roots {
		queue = append(queue, s.claims[root])
	}
	reached = map[string]bool{}
	for _, name := range queue {
		reached[name] = true
	}
	queue = slices.DeleteFunc(queue, func(name string) bool { return name == "" || disabled[name] })
	for ; len(queue) > 0; queue = queue[1:] {
		for _, name := range followers[queue[0]] {
			if reached[name] {
				continue
			}
			reached[name], queue = true, append(queue, name)
			if !s.components[name].Disabled {
				indirect = append(indirect, name)
			}
		}
	}
	return reached, indirect
}

// touchesAny reports whether a changed file is one that a pull request is planned for.
func touchesAny(globs, files []string) bool {
	return len(globs) == 0 || slices.ContainsFunc(files, func(file string) bool {
		return slices.ContainsFunc(globs, func(glob string) bool { return project.MatchGlob(glob, file) })
	})
}
