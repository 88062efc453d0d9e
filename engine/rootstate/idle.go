package rootstate

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
)

// idle returns the merges to record as not yet run for a root whose plan is empty. It includes the approved merges,
// because their approvals can still be revoked.
func (a Apply) idle(past Past, root string, carried []record.Merge) (all []record.IdleMerge) {
	for _, m := range carried {
		all = append(all, a.asIdle(past, m, root))
	}
	return all
}

func (a Apply) asIdle(past Past, m record.Merge, root string) record.IdleMerge {
	stored := past.Idle[root].Merges
	if i := indexOfIdle(stored, m.Commit); i >= 0 {
		return stored[i]
	}
	return AsIdle(m, !a.isReviewed(past, m, root))
}

// AsIdle returns the entry of a merge whose code a root has not run.
func AsIdle(m record.Merge, unreviewed bool) record.IdleMerge {
	idle := record.IdleMerge{Commit: m.Commit, Base: m.Base, Unreviewed: unreviewed}
	if m.PR != nil {
		idle.PR = *m.PR
	}
	if !unreviewed {
		return idle
	}
	idle.Authors = m.Authors
	idle.Needs = m.Needs
	return idle
}

func asMerge(idle record.IdleMerge) record.Merge {
	m := record.Merge{Commit: idle.Commit, Base: idle.Base}
	if idle.PR != 0 {
		m.PR = &idle.PR
	}
	return m
}

func indexOfIdle(merges []record.IdleMerge, commit string) int {
	return slices.IndexFunc(merges, func(m record.IdleMerge) bool { return m.Commit == commit })
}

// isUnreviewed reports whether a merge that gave a root an empty plan lacks an approval, and is not already counted
// among the root's unapplied merges.
func (r Range) isUnreviewed(root string, m record.IdleMerge) bool {
	unapplied := !m.Adopted && slices.Contains(r.Commits, m.Commit) && !r.HasApplied(root, m.Commit)
	return m.Unreviewed && !unapplied
}

// isReviewed reports whether someone approved what a merge did to a root: on its pull request, or at a later gate.
func (a Apply) isReviewed(past Past, m record.Merge, root string) bool {
	if _, revoked := past.Revoked[m.Commit]; !revoked && reviewedWithoutPlan(m, root) {
		return true
	}
	return slices.ContainsFunc(past.Approved, func(p cover.Merge) bool {
		if p.Revoked || p.Lacks[root] != "" {
			return false
		}
		if p.AtGate {
			return slices.Contains(p.OnTopOf, m.Commit) && cover.Shows(p.Doc, root) && !p.Idle(root)
		}
		return p.Commit == m.Commit && m.ApprovedSources[root] != ""
	})
}

// Unreviewed returns the unapproved merges that gave an empty plan to one of some roots, or to any if roots is nil.
func (r Range) Unreviewed(idle map[string]record.Idle, roots []string) (all []cover.Included) {
	for _, root := range slices.Sorted(maps.Keys(idle)) {
		for _, m := range idle[root].Merges {
			asked := roots == nil || slices.Contains(roots, root)
			if !asked || !r.isUnreviewed(root, m) {
				continue
			}
			i := slices.IndexFunc(all, func(in cover.Included) bool { return in.Commit == m.Commit })
			if i < 0 {
				i = len(all)
				all = append(all, cover.Included{Name: MergeName(asMerge(m)), Commit: m.Commit, Authors: m.Authors, Needs: m.Needs, Deployed: true})
			}
			all[i].Members = append(all[i].Members, root)
		}
	}
	return all
}

// Ran removes the record of the merges that gave some roots an empty plan, because their code has now run under an
// approved plan.
func (e *Env) Ran(roots []string) {
	maps.DeleteFunc(e.States.Idle, func(root string, _ record.Idle) bool { return slices.Contains(roots, root) })
}

// recordIdle stores, for each finished root that applied no changes, the merges whose code it has not run.
func (e *Env) recordIdle(a Apply, end End, finished func(root string) bool) {
	if e.States.Idle == nil {
		e.States.Idle = map[string]record.Idle{}
	}
	for root := range a.Plans {
		if !finished(root) {
			continue
		}
		delete(e.States.Idle, root)
		if len(end.Idle[root].Merges) > 0 && !slices.Contains(end.Ran, root) {
			e.States.Idle[root] = end.Idle[root]
		}
	}
}

// WithRevoked returns the merges that gave a root an empty plan, with the revoked ones marked as unreviewed.
func WithRevoked(idle record.Idle, revoked []record.Merge) record.Idle {
	idle.Merges = slices.Clone(idle.Merges)
	for i, m := range idle.Merges {
		if at := indexOfMerge(revoked, m.Commit); at >= 0 {
			idle.Merges[i] = AsIdle(revoked[at], true)
			idle.Merges[i].Adopted = m.Adopted
		}
	}
	return idle
}

// RevocablePulls returns the sorted pull requests whose approved merges gave some root an empty plan. Their code has
// not run, so they can still be revoked.
func (e Env) RevocablePulls() (numbers []int) {
	for _, idle := range e.States.Idle {
		for _, m := range idle.Merges {
			if m.PR != 0 && !m.Unreviewed {
				numbers = append(numbers, m.PR)
			}
		}
	}
	slices.Sort(numbers)
	return slices.Compact(numbers)
}
