package removals

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning/deployed"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/project"
)

// destroyLast puts removed roots after the selected components, in reverse order. A removal that one of those
// has to follow takes that component's order instead. Where nothing has an order, it changes nothing.
func destroyLast(s *scoping.Scope, selected []string) {
	const afterAll = math.MaxInt32 / 2
	removals := s.SortedRemovals()
	if !slices.ContainsFunc(removals, func(r *scoping.Removal) bool { return r.Order != 0 }) &&
		!slices.ContainsFunc(selected, func(name string) bool { return s.Components[name].Order != 0 }) {
		return
	}
	removed := map[string]bool{}
	for _, r := range removals {
		removed[r.Component] = true
		s.Components[r.Component].Order = afterAll - r.Order
	}
	for queue := slices.Clone(selected); len(queue) > 0; queue = queue[1:] {
		c := s.Components[queue[0]]
		for _, name := range c.DependsOn {
			if removed[name] && s.Components[name].Order > c.Order {
				s.Components[name].Order = c.Order
				queue = append(queue, name)
			}
		}
	}
}

// findReaders lists, for each removed root, the components whose deployed code reads it or depends on it.
// commits are those of past.
func (f *finder) findReaders(ctx context.Context, past deployed.Progress, commits []string) error {
	for i, commit := range commits {
		before, err := f.scope.Scanner.At(ctx, commit)
		if err != nil {
			return err
		} else if before == nil {
			continue
		}
		old, err := f.scope.At(ctx, before)
		if err != nil {
			return err
		}
		for _, id := range old.Identities() {
			if past.MayHaveRun(id.Name, commits, i) {
				f.addReader(old, id.Name, id.Component)
			}
		}
	}
	return nil
}

// addReader adds a member of an earlier commit to the readers of the removed roots that it needed there.
func (f *finder) addReader(old *scoping.Scope, member, component string) {
	now, before := f.scope, old
	for name, r := range now.Removals {
		var removed string
		if r.Kind != "" {
			removed = r.Step.Component.Name
		} else {
			removed = before.Project.Claims()[before.RootWith(name, r.Old.StateOf(name))]
		}
		if removed != "" && removed != component && old.Needs(component, removed) {
			r.Readers = lists.Union(r.Readers, []string{f.componentNow(before.Scan, member)})
		}
	}
}

// componentNow returns the component that applies or destroys a member of an earlier commit, or "".
func (f *finder) componentNow(before *scanning.Scan, member string) string {
	if before.Roots[member] != nil {
		member = cmp.Or(f.scope.RootWith(member, before.StateOf(member)), member)
	}
	for name, c := range f.scope.Components {
		if slices.ContainsFunc(stepref.Members(c), func(ref stepref.Ref) bool { return ref.Member() == member }) {
			return name
		}
	}
	return ""
}

// Order reverses the old dependencies of removed roots on and from the selected components.
// An order that would form a cycle is left out, so deployed readers come first.
func Order(s *scoping.Scope, selected []string) {
	after := func(later, earlier string) {
		if !slices.Contains(s.Components[later].DependsOn, earlier) {
			project.Infer(s.Components, later, earlier, nil)
		}
	}
	removals := slices.DeleteFunc(s.SortedRemovals(), func(r *scoping.Removal) bool { return r.Err != nil })
	for _, r := range removals {
		for _, reader := range lists.Among(selected, r.Readers) {
			after(r.Component, reader)
		}
	}
	for _, r := range removals {
		selected = lists.Without(selected, []string{r.Component})
		for _, other := range removals {
			name, its := r.Step.Component.Name, other.Step.Component.Name
			if name == its && other.Step.Index < r.Step.Index || name != its && r.Old.Needs(name, its) {
				after(other.Component, r.Component)
			}
		}
	}
	for _, r := range removals {
		for _, name := range selected {
			if r.Old.Needs(r.Step.Component.Name, name) {
				after(name, r.Component)
			} else if r.Old.Needs(name, r.Step.Component.Name) {
				after(r.Component, name)
			}
		}
	}
	destroyLast(s, selected)
	for i, c := range s.Linked.Components {
		s.Linked.Components[i] = s.Components[c.Name]
	}
}
