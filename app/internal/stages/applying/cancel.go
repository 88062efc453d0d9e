package applying

import (
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// UnfinishedRoots returns the roots that have yet to apply a merge. changed are the roots that the merge changed.
// running are the environment's current applies, whose progress the ledger may not have yet. t may be zero.
func UnfinishedRoots(t Target, merge string, changed []string, running []*Apply) ([]string, error) {
	roots := slices.Clone(changed)
	if t.Commit != "" && t.Refusal == "" && Includes(t, merge) {
		scope, err := ScopeOf(t.snap, t)
		if err != nil || !slices.Contains(scope.Commits, merge) {
			return nil, err
		}
		if scope.Record(merge) != nil {
			roots = t.records.Resume(scope.Range, true, rootstate.Request{Merge: merge}).Roots
		}
	}
	for _, a := range running {
		if !slices.Contains(a.Range, merge) {
			continue
		}
		open := Reserved(a)
		roots = slices.DeleteFunc(roots, func(name string) bool {
			m := a.Passes().Member(name)
			return m != nil && (m.Status == run.Applied || m.Status == run.NoChanges)
		})
		roots = lists.Union(roots, RangeOf(a).OwnedBy(merge, open))
	}
	slices.Sort(roots)
	return roots, nil
}

// RunningSteps returns the running steps that can be cancelled without affecting anything but the given roots. shared
// are the given roots that run in a group with other changes.
func RunningSteps(a *Apply, roots []string) (steps, shared []string) {
	p := a.current()
	nothing := p.Set.Nothing()
	isOther := func(name string) bool { return !nothing[name] && !slices.Contains(roots, name) }
	for _, name := range roots {
		if m := p.State.Members[name]; m == nil || m.Status != run.Running {
			continue
		}
		switch g := p.Set.GroupOf(name); {
		case g == nil:
			steps = append(steps, name)
		case slices.ContainsFunc(g.Members, isOther):
			shared = append(shared, name)
		default:
			steps = lists.Union(steps, []string{g.Name()})
		}
	}
	return steps, shared
}
