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
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// destroyLast gives removed roots an "order" after all selected components, in the reverse of their old order. If a
// selected component depends on a removal, that removal gets the component's order instead. It does nothing if no
// component has an order.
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

// findReaders lists, for each removed root, the components whose deployed code reads it or depends on it. commits is
// the result of CommitsOf for past.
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

// addReader records a member of an earlier commit as a reader of each removed root that it depended on there.
func (f *finder) addReader(old *scoping.Scope, member, component string) {
	now := f.scope
	before := old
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

// Order reverses the dependencies of removed roots, so that each is destroyed after the components that used it, and
// before those that it used. It skips a dependency that would form a cycle. Readers in deployed code are added first,
// so they take precedence.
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
			if deployedAfter(r, other) {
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

// deployedAfter reports whether one removed step used to be applied after another.
func deployedAfter(r, other *scoping.Removal) bool {
	if r.Step.Component.Name == other.Step.Component.Name {
		return other.Step.Index < r.Step.Index
	}
	return r.Old.Needs(r.Step.Component.Name, other.Step.Component.Name)
}
