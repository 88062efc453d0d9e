package reconcile

import "github.com/chant-bot/chant/engine/report"

// State is what a merged pull request shows for one environment and project.
type State int

// The states.
const (
	Recording      State = iota
	OutsideHistory       // the merge predates the records, or a force push removed it
	NothingToApply
	RecordedOnly // the environment does not apply on merge
	Applied
	PlanFailed
	Starting
	InRun // the state of the run that includes the merge
	Waiting
)

// Merge is what is known about a merge in one environment and project.
type Merge struct {
	ApplyOnMerge bool
	// ByJob reports that CI jobs apply. They record what is missing, so nothing waits for a record.
	ByJob bool
	// Record is the status of the merge record, or "". RecordDue reports that one will be written.
	Record    report.Status
	RecordDue bool
	// Applied reports that an apply on the ledger includes the merge. Passed reports that the last apply is of the merge or
	// a later commit.
	Applied, Passed bool
	// Run reports that a run includes the merge, and Starting that a newer run is due.
	Run, Starting bool
}

// State returns the state that the pull request shows for this merge.
func (m Merge) State() State {
	switch {
	case m.Record == "" && !m.ByJob && m.RecordDue:
		return Recording
	case m.Record == "" && !m.ByJob, m.Passed && !m.Applied:
		return OutsideHistory
	case m.Record == report.Nothing:
		return NothingToApply
	case m.Applied:
		return Applied
	case !m.ApplyOnMerge && m.Record != report.PlanFailed:
		return RecordedOnly
	case m.Record == report.PlanFailed && !m.Run:
		return PlanFailed
	case m.Starting:
		return Starting
	case m.Run:
		return InRun
	}
	return Waiting
}
