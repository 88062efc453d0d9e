package rootstate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// State says in a word how far a root is.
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

// ReasonWith returns the reason for a state. noWorker, unless it is "", says that the environment's pool has
// no worker, which is the real reason for a root that only waits for its turn.
func ReasonWith(state State, reason, noWorker string) string {
	if noWorker != "" && (state == Pending || state == NotApplied) {
		return noWorker
	}
	return reason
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

// Age counts the commits after one. A commit that is not on the branch is older than all.
func (l Line) Age(commit string) int {
	if i, found := l.index[commit]; found {
		return i
	}
	return len(l.IDs)
}

// Run is a server's newest apply of an environment, with the status and verdict of its summary.
type Run struct{ Commit, Status, Verdict string }

// Overview is the facts that say how far an environment's roots are.
type Overview struct {
	Env
	Line

	Settings project.Env
	// Green is the newest green commit.
	Green string
	Run   Run
	// Unsure has the unapplied commits whose records do not say which roots they changed.
	Unsure []string
}

// Reached returns the newest commit that a root is up to date with. An environment that applies as a
// whole does not advance after a failure, although some of its roots have.
func (o Overview) Reached(name string) string {
	root, further := o.Root(name), ""
	// An apply that plans nothing repeats the stops of the one before it.
	unplanned := o.Run.Status == string(report.PlanFailed) || slices.ContainsFunc(o.Unsure, o.StoppedAt)
	switch {
	case o.Settings.ByRoot || len(o.Holds.Stopped) == 0:
	case root.Stop.Cause == "" && !unplanned:
		further = o.Holds.Commit
	case root.Stop.Started == "" && o.Age(root.State.Started) >= o.Age(o.Holds.Commit):
		further = root.State.Started
	}
	if o.Age(further) < o.Age(root.Deployed) {
		return further
	}
	return root.Deployed
}

// Explain returns a root's state and the reason for it. applied is the newest merge that changed the
// root and has applied, and pending the oldest that has not. Either may be "".
func (o Overview) Explain(name, applied, pending string) (State, string) {
	root, at := o.Root(name), o.Reached(name)
	stopped, inRun := root.Stop.Cause != "", pending != "" && o.Age(o.Run.Commit) <= o.Age(pending)
	switch {
	case root.Freeze != nil:
		return Frozen, fmt.Sprintf("frozen by %s: %q", root.Freeze.By, root.Freeze.Reason)
	case at != "" && o.Age(at) == len(o.IDs):
		return Unknown, "its applied commit " + project.Short(at) + " is not on " + o.Settings.Branch
	case root.Stop.Cause == record.Applying:
		return Applying, "an apply of " + project.Short(root.Stop.Started) + " is running"
	case o.Run.Status == "running" && stopped:
		return Applying, "an apply is running; before it: " + root.Stop.String()
	case o.Run.Status == "running" && inRun:
		return Applying, "an apply is running"
	case root.Stop.Cause == record.Frozen:
		return Pending, "waits for an apply, now that its freeze has ended"
	case stopped:
		return StateOf(root.Stop.Cause), o.explainStop(root.Stop)
	case pending != "":
		return o.explainPending(pending, inRun)
	case applied == "" && root.State == record.State{}:
		return NotApplied, ""
	}
	return UpToDate, ""
}

func (o Overview) explainStop(stop record.Stop) string {
	if stop.Cause != record.NotStarted || o.Settings.ByRoot {
		return stop.String()
	}
	for _, name := range slices.Sorted(maps.Keys(o.Holds.Stopped)) {
		if cause := o.Holds.Stopped[name].Cause; cause != record.NotStarted && cause != record.Dependency {
			return "waits for " + name + ", because the environment applies as a whole"
		}
	}
	return stop.String()
}

// explainPending explains a root with a pending merge and no recorded stop.
func (o Overview) explainPending(merge string, inRun bool) (State, string) {
	switch status := report.Status(o.Run.Status); {
	case !o.Settings.ApplyOnMerge:
		return Waiting, "waits for someone to apply it; the environment does not apply on merge"
	case o.Age(o.Green) > o.Age(merge):
		return Pending, "waits for CI to pass"
	case o.Settings.InCI():
		return Pending, "waits for its apply job in CI, which may be running or have failed"
	case inRun && (status == report.Failed || status == report.PlanFailed):
		return Failed, "the environment's apply: " + o.Run.Verdict
	case inRun && (status == report.Waiting || status == report.Refused):
		return Waiting, "the environment's apply: " + o.Run.Verdict
	}
	return Pending, "waits for the apply to start"
}
