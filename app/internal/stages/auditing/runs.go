package auditing

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// loggedRun is the ledger's record of what one run changed. left has the roots that the audit has not yet matched to an
// apply or a repair.
type loggedRun struct {
	record.Changes

	left changelog.Roots
}

// take removes the roots that match, and returns them.
func (run *loggedRun) take(match func(changelog.Root) bool) (taken changelog.Roots) {
	run.left = slices.DeleteFunc(run.left, func(root changelog.Root) bool {
		if match(root) {
			taken = append(taken, root)
		}
		return match(root)
	})
	return taken
}

// readRuns loads the environment's runs, oldest first.
func (e *environment) readRuns() error {
	all, err := e.readChanges()
	slices.SortStableFunc(all, func(x, y record.Changes) int { return cmp.Compare(x.Timestamp, y.Timestamp) })
	e.runsAt = map[string][]*loggedRun{}
	for _, c := range all {
		run := &loggedRun{Changes: c, left: changelog.RootsOf(c.Roots)}
		e.runs = append(e.runs, run)
		e.runsAt[c.Commit] = append(e.runsAt[c.Commit], run)
	}
	return err
}

func causeOf(r record.Apply) string {
	switch {
	case r.Correction > 0:
		return record.ForDrift
	case r.Via == record.ViaRelease:
		return record.ForRelease
	}
	return ""
}

// takeApplied returns what the run behind an apply record changed, or nil if the ledger does not say. The record does
// not name its run, so this picks the newest one that started before it and matches its plan.
func (e *environment) takeApplied(r record.Apply) (changelog.Roots, error) {
	if r.Via == record.ViaNothing {
		return changelog.Roots{}, nil
	}
	plan, err := guards.ApprovedSide(e.snap, e.prefix, r.Digest, "")
	if err != nil {
		return nil, err
	}
	finished := func(root changelog.Root) bool {
		return root.Outcome == record.OutcomeApplied && project.RepairOf(root.Op) == 0 && (!isPart(r) || slices.Contains(r.Members, root.Root))
	}
	planned := func(root changelog.Root) bool {
		// A plan has no entry for a move.
		hasEntries := slices.ContainsFunc(root.Resources, func(c changelog.Resource) bool { return c.Action != record.ActionMove })
		return finished(root) && (plan.Doc == nil || !hasEntries || !cover.Nothing(plan.Doc, root.Root, true))
	}
	for _, run := range slices.Backward(e.runsAt[r.Commit]) {
		// The run of a complete apply has finished all its roots.
		fits := isPart(r) || !slices.ContainsFunc(run.left, func(root changelog.Root) bool { return !finished(root) })
		if fits && run.Timestamp <= r.Timestamp && run.Cause == causeOf(r) && slices.ContainsFunc(run.left, planned) {
			return run.take(finished), nil
		}
	}
	if plan.Doc == nil || e.logsRunsAt(r.Timestamp) {
		return nil, nil
	}
	// Old ledgers record no changes, so use the plan. An empty plan proves nothing, because it omits rounds and
	// outputs.
	if roots := plannedChanges(r, plan.Doc, nil); len(roots) > 0 {
		return changelog.RootsOf(roots), nil
	}
	return nil, nil
}

// logsRunsAt reports whether runs already recorded their changes at a time. The oldest ledgers have no such records.
func (e *environment) logsRunsAt(timestamp string) bool {
	return len(e.runs) > 0 && e.runs[0].Timestamp <= timestamp
}

// takeRepaired returns what the runs of a repair changed.
func (e *environment) takeRepaired(number int) (all changelog.Roots) {
	op := project.OpRepair(number, e.projectName)
	for _, run := range e.runs {
		all = append(all, run.take(func(root changelog.Root) bool { return root.Op == op })...)
	}
	return all
}
