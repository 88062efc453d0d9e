package rootstate

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
)

// idle returns the merges that a root has not run, if it passes the apply with an empty plan. It lists an approved
// one only while an earlier environment may hold it up.
func (a Apply) idle(past Past, root string) []record.IdleMerge {
	all := past.Idle[root].Merges
	for _, m := range past.oldestFirst(func(m record.Merge) bool { return a.unapplied(m, root) == Direct }) {
		idle := record.IdleMerge{Commit: m.Commit, Base: m.Base}
		if m.PR != nil {
			idle.PR = *m.PR
		}
		if idle.Unreviewed = !a.isReviewed(past, m, root); idle.Unreviewed {
			idle.Authors = m.Authors
		}
		all = joinIdle(all, []record.IdleMerge{idle})
	}
	settled := func(m record.IdleMerge) bool { return !m.Unreviewed && !slices.Contains(past.Recent, m.Commit) }
	if !slices.ContainsFunc(all, func(m record.IdleMerge) bool { return !settled(m) }) {
		return nil
	}
	var merges []record.Merge
	for _, m := range all {
		merges = append(merges, record.Merge{Commit: m.Commit, Base: m.Base})
	}
	merges = past.uncancelled(merges, root)
	return slices.DeleteFunc(slices.Clone(all), func(idle record.IdleMerge) bool {
		i := slices.IndexFunc(merges, func(m record.Merge) bool { return m.Commit == idle.Commit })
		return settled(idle) || i < 0 || !past.Code.Changes(merges[i], root)
	})
}

// isReviewed reports whether someone approved what a merge did to a root: on its pull request, or at a later gate.
func (a Apply) isReviewed(past Past, m record.Merge, root string) bool {
	if _, revoked := past.Revoked[m.Commit]; !revoked && slices.Contains(m.Reviewed, root) {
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

// Unreviewed returns the merges that some roots, or all if roots is nil, have passed without an approval.
func (r Range) Unreviewed(idle map[string]record.Idle, roots []string) (all []cover.Included) {
	for _, root := range slices.Sorted(maps.Keys(idle)) {
		for _, m := range idle[root].Merges {
			ahead := slices.Contains(r.Commits, m.Commit) && !r.HasApplied(root, m.Commit)
			if !m.Unreviewed || ahead || roots != nil && !slices.Contains(roots, root) {
				continue
			}
			i := slices.IndexFunc(all, func(in cover.Included) bool { return in.Commit == m.Commit })
			if i < 0 {
				i, all = len(all), append(all, cover.Included{Name: idleName(m), Commit: m.Commit, Authors: m.Authors, Deployed: true})
			}
			all[i].Members = append(all[i].Members, root)
		}
	}
	return all
}

func idleName(m record.IdleMerge) string {
	if m.PR == 0 {
		return MergeName(record.Merge{Commit: m.Commit})
	}
	return MergeName(record.Merge{PR: &m.PR})
}

// Ran records that the code of some roots has run, under a plan that named what was unreviewed.
func (e *Env) Ran(roots []string) {
	maps.DeleteFunc(e.States.Idle, func(root string, _ record.Idle) bool { return slices.Contains(roots, root) })
}

// recordIdle stores the record of each root that has advanced without running.
func (e *Env) recordIdle(a Apply, end End, finished func(root string) bool) {
	if e.States.Idle == nil {
		e.States.Idle = map[string]record.Idle{}
	}
	for root := range a.Plans {
		if !finished(root) {
			continue
		}
		if delete(e.States.Idle, root); len(end.Idle[root].Merges) > 0 && !slices.Contains(end.Ran, root) {
			e.States.Idle[root] = end.Idle[root]
		}
	}
}
