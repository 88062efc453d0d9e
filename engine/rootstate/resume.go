package rootstate

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Request is a person's request to resume an apply. The zero value asks for every root.
type Request struct {
	// Merge limits the request to the roots that a pull request's merge commit has left unapplied. Roots limits it to the
	// named roots.
	Merge string
	Roots []string
}

// Scope says which failed or cancelled roots a request resumes. The zero value resumes none.
type Scope struct {
	All   bool
	Roots []string
	// AskedAt is the timestamp of a request that had to wait. It does not resume a pull request that was cancelled since.
	AskedAt string
}

// Retry ends the holds after a cancel or a failure, because a person has asked for an apply.
func (e *Env) Retry(s Scope) {
	later := e.takeHolds(func(h record.Hold) bool { return h.Merge != "" && s.AskedAt != "" && h.Timestamp > s.AskedAt })
	if s.All {
		e.Holds.Release(nil, record.Cancelled, record.Failed)
	} else if len(s.Roots) > 0 {
		e.Holds.Release(s.Roots, record.Cancelled, record.Failed)
	}
	e.Holds.Holds = append(e.Holds.Holds, later...)
}

// Resumption is the answer to a Request.
type Resumption struct {
	Scope

	// Starts reports that the apply runs again. Scope.Roots is empty if the records name no root.
	Starts bool
	// Waits has the roots that are resumed, but wait for something else too. Held are the failed or
	// cancelled ones that are not resumed.
	Waits Stops
	Held  []string
}

// Resume decides which roots of a stopped apply a request resumes. If all roots apply together, it resumes all or none.
func (e Env) Resume(r Range, byRoot bool, ask Request) Resumption {
	left := e.unfinishedRoots(r, byRoot)
	out := Resumption{Scope: Scope{All: true, Roots: left}, Starts: true, Waits: Stops{}}
	if ask.Merge != "" || len(ask.Roots) > 0 {
		asked := slices.DeleteFunc(slices.Clone(left), func(root string) bool {
			return !slices.Contains(ask.Roots, root) && !slices.Contains(r.owners(root), ask.Merge)
		})
		changedUnknownRoots := slices.ContainsFunc(r.Merges, func(m record.Merge) bool {
			return m.Commit == ask.Merge && m.Status != string(report.Nothing) && len(m.Changed) == 0 && !e.hasEnded(r, m)
		})
		out.Starts = len(asked) > 0 || changedUnknownRoots
		if byRoot || !out.Starts {
			out.Scope = Scope{Roots: asked}
		}
	}
	for _, root := range lists.Without(left, out.Roots) {
		if cause := e.Holds.Stopped[root].Cause; needsRetry(cause) || cause.Lost() {
			out.Held = append(out.Held, root)
		}
	}
	for _, root := range out.Roots {
		stop := e.Holds.Stopped[root]
		awaitsApproval := StateOf(stop.Cause) == Waiting && !stop.Cause.Lost()
		if held := lists.Among(out.Held, stop.Upstream); len(held) > 0 {
			out.Waits[root] = record.Stop{Cause: record.Dependency, By: held[0]}
		} else if stop.Cause == record.Dependency && slices.Contains(out.Held, stop.By) { // it waits for a root of a lower order
			out.Waits[root] = stop
		} else if freeze := e.Holds.Freeze(root); freeze != nil {
			out.Waits[root] = record.Stop{Cause: record.Frozen, By: freeze.By}
		} else if stop.Cause == record.After || stop.Cause == record.Reverted || awaitsApproval {
			out.Waits[root] = stop
		}
	}
	return out
}

// ResumeCorrection is like Resume, for the unfinished drift correction of some roots. A correction belongs to no pull
// request, so a request for a merge does not resume it.
func ResumeCorrection(roots []string, ask Request) Resumption {
	asksForOthers := len(ask.Roots) > 0 && len(lists.Among(roots, ask.Roots)) == 0
	if ask.Merge != "" || asksForOthers {
		return Resumption{}
	}
	return Resumption{Starts: true, Scope: Scope{All: true, Roots: roots}}
}

// unfinishedRoots returns the roots that are stopped, and those with a change that no apply has reported on.
func (e Env) unfinishedRoots(r Range, byRoot bool) []string {
	roots := slices.Collect(maps.Keys(e.Holds.Stopped))
	for _, m := range r.Merges {
		for _, root := range m.Changed {
			if !r.HasApplied(root, m.Commit) && (byRoot || !e.hasEnded(r, m)) {
				roots = append(roots, root)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(roots)))
}

// hasEnded reports whether an apply that includes a merge has run, and recorded which roots it left.
func (e Env) hasEnded(r Range, m record.Merge) bool {
	includes := func(commit string) bool { return commit == m.Commit || older(r.Commits, m.Commit, commit) }
	return len(e.Holds.Stopped) > 0 && includes(e.Attempted()) && includes(e.Holds.Commit)
}

// owners returns the merges that a root's unapplied changes belong to: those that changed it, or else those
// that changed an upstream root, or else any that may concern it.
func (r Range) owners(root string) (commits []string) {
	for _, owns := range []func(record.Merge) bool{
		func(m record.Merge) bool { return slices.Contains(m.Changed, root) },
		func(m record.Merge) bool { return len(lists.Among(m.Changed, r.Upstream[root])) > 0 },
		func(record.Merge) bool { return true },
	} {
		for _, m := range r.Merges {
			if r.Carries(m, root) && owns(m) {
				commits = append(commits, m.Commit)
			}
		}
		if len(commits) > 0 {
			break
		}
	}
	return commits
}
