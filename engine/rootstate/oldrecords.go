package rootstate

// This file reads what only the records of earlier releases say. They cannot be converted when they are parsed: no
// present field means the same, and a converted record would be written back to the ledger.

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// reviewedWithoutPlan reports whether a merge gave a root an empty plan, and had enough approving reviews. That
// counts for the root's code but covers no plan, unlike ApprovedSources.
func reviewedWithoutPlan(m record.Merge, root string) bool { return slices.Contains(m.Reviewed, root) }

// approvalCounts reports whether an approved merge's approval counts for a root. The first releases approved all
// roots or none, and recorded no ApprovedSources.
func approvalCounts(m record.Merge, root string) bool {
	return len(m.ApprovedSources) == 0 || m.ApprovedSources[root] != ""
}

// ChangedRoots returns the roots that a merge changed, for display. The first releases recorded only
// the roots of an approved plan, which stand in for them. known is false if the record has neither.
func ChangedRoots(m record.Merge) (roots []string, known bool) {
	if namesRoots(m) || m.PartOf != "" {
		return m.Changed, true
	}
	return slices.Sorted(maps.Keys(m.Sources)), len(m.Sources) > 0
}

// StepRuns returns States.Steps with the last start of each stopped member, which is all that earlier releases stored.
func (e Env) StepRuns() map[string]record.StepRuns {
	all := map[string]record.StepRuns{}
	maps.Copy(all, e.States.Steps)
	for member, stop := range e.Holds.Stopped {
		if stop.Started != "" {
			runs := all[member]
			runs.Started = append(slices.Clone(runs.Started), stop.Started)
			all[member] = runs
		}
	}
	return all
}
