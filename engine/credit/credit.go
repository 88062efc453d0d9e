// Package credit says who wrote, merged and approved a merge's change to a root, and what has become of it. Notes, pages,
// the API, the CSV file and the audit print these values. It reads only ledger records, and does no I/O. Start at [OfMerge].
package credit

import (
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Fate is what has become of a merge's change to a root.
type Fate string

// The fates.
const (
	// NotRun is a change that waits, or that needed no apply.
	NotRun Fate = "not run"
	// Unfinished is a change whose last apply failed, or has an unknown outcome.
	Unfinished Fate = "unfinished"
	Applied    Fate = "applied"
	// Superseded is a change that later merges reverted or overwrote before it started.
	Superseded Fate = "superseded"
)

// Credit is the record of one merge's change to one root of an environment.
type Credit struct {
	Root     string
	Authors  []string
	MergedBy string
	// Approvals are those under which the change ran.
	Approvals Approvals
	Fate      Fate
	// At is when the root had applied. It is zero if the ledger does not say.
	At time.Time
	// Unsure reports that the root changed through an output, and that another merge may be the only cause.
	Unsure bool
	// Retries are the starts of the runs that followed an unfinished one.
	Retries []time.Time
}

// Roots has the credits of one merge in one environment, in the order in which the roots ran.
type Roots []Credit

// Facts is what the ledger says about a merge in one environment.
type Facts struct {
	Merge record.Merge
	// Later are the merges after Merge. Runs are the applies of its commit and of theirs, oldest first.
	Later []record.Merge
	Runs  []record.Changes
	// Finished reports that the merge has nothing left to apply.
	Finished bool
}

// OfChange returns the credit of a merge for one change that a run made. c is zero if the root changed no resource.
func OfChange(m record.Merge, root record.RootChanges, c record.ResourceChange) Credit {
	credit := Credit{Root: root.Root, Authors: m.Authors, MergedBy: m.MergedBy, Approvals: approvalsOf(m, root, c), Fate: Unfinished}
	if root.ResultOf(c).Outcome == record.OutcomeApplied {
		credit.Fate = Applied
		credit.At = parseTime(root.EndedAt)
	}
	return credit
}

// OfMerge returns a merge's credit in each root that it changes.
func OfMerge(f Facts) (all Roots) {
	m := f.Merge
	for _, name := range f.roots() {
		c := Credit{Root: name, Authors: m.Authors, MergedBy: m.MergedBy, Fate: NotRun}
		for _, run := range f.Runs {
			for _, root := range run.Roots {
				if root.Root == name {
					c.addRun(m, root, run.Timestamp)
				}
			}
		}
		if c.Fate == NotRun && f.Finished && listsChanges(m, name) && f.IsOvertaken(name) {
			c.Fate = Superseded
		}
		all = append(all, c)
	}
	return all
}

func (f Facts) roots() (names []string) {
	known := slices.Concat(f.Merge.Changed, slices.Sorted(maps.Keys(f.Merge.Own)), rootstate.Readers(f.Merge))
	for _, run := range f.Runs {
		for _, root := range run.Roots {
			if slices.Contains(known, root.Root) || len(ownChanges(f.Merge, root)) > 0 {
				names = lists.Union(names, []string{root.Root})
			}
		}
	}
	return lists.Union(names, known)
}

// IsOvertaken reports whether a later merge has edited a root, or a root through whose output the merge changes it.
func (f Facts) IsOvertaken(root string) bool {
	sources := []string{root}
	if slices.Contains(rootstate.Readers(f.Merge), root) {
		sources = append(sources, f.Merge.Changed...)
	}
	return slices.ContainsFunc(f.Later, func(later record.Merge) bool {
		return later.Own[root] != nil || len(lists.Among(later.Changed, sources)) > 0
	})
}

// addRun adds what one run did to the credit's root.
func (c *Credit) addRun(m record.Merge, root record.RootChanges, started string) {
	changes := ownChanges(m, root)
	onlyOutputs := len(root.Resources) == 0 && !listsChanges(m, root.Root)
	if onlyOutputs && c.Fate != Applied {
		changes = []record.ResourceChange{{}}
	}
	if len(changes) == 0 {
		if root.Outcome == record.OutcomeApplied && c.At.IsZero() && slices.Contains(m.Changed, root.Root) {
			c.At = parseTime(root.EndedAt)
		}
		return
	}
	alone := slices.ContainsFunc(changes, func(change record.ResourceChange) bool { return len(change.Pulls) <= 1 })
	c.Unsure = !alone && !listsChanges(m, root.Root) && !slices.Contains(m.Changed, root.Root)
	if c.Fate == Unfinished {
		c.Retries = append(c.Retries, parseTime(started))
	}
	for _, change := range changes {
		if root.ResultOf(change).Outcome != record.OutcomeNotStarted {
			c.Approvals = c.Approvals.With(approvalsOf(m, root, change)...)
		}
	}
	c.Fate = Unfinished
	if root.Outcome == record.OutcomeApplied {
		c.Fate = Applied
		c.At = parseTime(root.EndedAt)
	}
}

func ownChanges(m record.Merge, root record.RootChanges) []record.ResourceChange {
	return slices.DeleteFunc(slices.Clone(root.Resources), func(c record.ResourceChange) bool { return m.PR == nil || !slices.Contains(c.Pulls, *m.PR) })
}

// listsChanges reports whether a merge's record lists a change to a resource of a root.
func listsChanges(m record.Merge, root string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(m.Own[root])), func(effect string) bool { return effect != record.Undone })
}

// parseTime returns the zero time for a missing or invalid one, which is then not shown.
func parseTime(text string) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, text)
	return at.UTC()
}

// Of returns the credit in one root, or the zero one.
func (all Roots) Of(root string) Credit {
	if i := slices.IndexFunc(all, func(c Credit) bool { return c.Root == root }); i >= 0 {
		return all[i]
	}
	return Credit{}
}

// Approvers returns everyone who approved one of the merge's changes.
func (all Roots) Approvers() (names []string) {
	for _, c := range all {
		names = lists.Union(names, c.Approvals.Names())
	}
	return names
}

// AppliedAt returns when the last of the roots had applied. It is zero if the ledger does not say.
func (all Roots) AppliedAt() (at time.Time) {
	for _, c := range all {
		if c.At.After(at) {
			at = c.At
		}
	}
	return at
}
