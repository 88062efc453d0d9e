package rootstate

import (
	"slices"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// State is the status of a root that lists show.
type State string

// The states. Waiting needs a person, and Blocked needs another root or environment.
const (
	UpToDate   State = "up-to-date"
	NotApplied State = "not-applied"
	Pending    State = "pending"
	Applying   State = "applying"
	Waiting    State = "waiting"
	Blocked    State = "blocked"
	Frozen     State = "frozen"
	Failed     State = "failed"
	Unknown    State = "unknown"
)

// StateOf returns the state of a root that is stopped for a cause.
func StateOf(cause record.Cause) State {
	switch cause {
	case record.Frozen:
		return Frozen
	case record.Failed, record.PlanFailed, record.Cancelled:
		return Failed
	case record.NotApproved, record.ReadChanged, record.Unreachable, record.Interrupted:
		return Waiting
	case record.Applying:
		return Applying
	default:
		return Blocked
	}
}

// Line is a branch's mainline, newest first.
type Line struct {
	IDs   []string
	index map[string]int
}

// NewLine indexes commits.
func NewLine(commits []string) Line {
	l := Line{commits, make(map[string]int, len(commits))}
	for i, c := range commits {
		l.index[c] = i
	}
	return l
}

// Age returns the number of commits that are newer than the given one. A commit that is not on the branch is older than
// all.
func (l Line) Age(commit string) int {
	if i, found := l.index[commit]; found {
		return i
	}
	return len(l.IDs)
}

// Running is the status of a Run that has not ended.
const Running = "running"

// Run is a server's newest apply of an environment, with the status and verdict of its summary.
type Run struct{ Commit, Status, Verdict string }

// Overview is the facts from which the status of an environment's roots is derived.
type Overview struct {
	Env
	Line

	Settings project.Env
	// Green is the newest green commit.
	Green string
	// GreenOnMerge reports that no check is required.
	GreenOnMerge bool
	Run          Run
	// Unsure has the unapplied commits whose records do not say which roots they changed.
	Unsure []string
}

// Reached returns the newest commit that a root is up to date with. If all roots apply together, the environment's
// commit does not advance after a failure, although some roots have applied.
func (o Overview) Reached(name string) string {
	root := o.Root(name)
	further := ""
	// An apply that planned nothing keeps the previous apply's stops, so they say nothing about its own commit.
	unplanned := o.Run.Status == string(report.PlanFailed) || slices.ContainsFunc(o.Unsure, o.StoppedAt)
	// If an earlier apply advanced roots separately, a root without a recorded stop may still be behind.
	wasByRoot := len(o.Commits().Ahead) > 0
	switch {
	case o.Settings.ByRoot || len(o.Holds.Stopped) == 0:
	case root.Stop.Cause == "" && !unplanned && !wasByRoot:
		further = o.Holds.Commit
	case root.Stop.Started == "" && o.Age(root.State.Started) >= o.Age(o.Holds.Commit):
		further = root.State.Started
	}
	if o.Age(further) < o.Age(root.Deployed) {
		return further
	}
	return root.Deployed
}
