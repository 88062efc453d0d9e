package inventory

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

// blocker returns a root that is stopped for a reason of its own, or "".
func (p *progress) blocker() string {
	for _, name := range slices.Sorted(maps.Keys(p.holds.Stopped)) {
		if cause := p.holds.Stopped[name].Cause; cause != record.NotStarted && cause != record.Dependency {
			return name
		}
	}
	return ""
}

func (p *progress) state(r Root, blocker string) (State, string) {
	stop, stopped := p.holds.Stopped[r.Name]
	at, oldest := p.commitOf(r.Name), -1
	if n := len(r.Pending); n > 0 {
		oldest = p.age(r.Pending[n-1].Commit)
	}
	inRun := p.age(p.run.Commit) <= oldest
	switch freeze := p.holds.Freeze(r.Name); {
	case freeze != nil:
		return Frozen, fmt.Sprintf("frozen by %s: %q", freeze.By, freeze.Reason)
	case at != "" && p.age(at) == len(p.commits):
		return Unknown, "its applied commit " + project.Short(at) + " is not on " + p.Settings.Branch
	case p.run.Status == "running" && stopped:
		return Applying, "an apply is running; before it: " + stop.String()
	case p.run.Status == "running" && inRun:
		return Applying, "an apply is running"
	case stopped && stop.Cause != record.Frozen:
		return p.stopped(stop, blocker)
	case stopped:
		return Pending, "waits for an apply, now that its freeze has ended"
	case oldest >= 0:
		return p.unapplied(oldest, inRun)
	case r.Applied.Commit == "" && p.states.Roots[r.Name] == record.State{}:
		return NotApplied, ""
	}
	return UpToDate, ""
}

func (p *progress) stopped(stop record.Stop, blocker string) (State, string) {
	switch stop.Cause {
	case record.Failed, record.PlanFailed, record.Cancelled:
		return Failed, stop.String()
	case record.NotApproved, record.ReadChanged:
		return Waiting, stop.String()
	default:
		if stop.Cause == record.NotStarted && blocker != "" && !p.Settings.ByRoot {
			return Blocked, "waits for " + blocker + ", because the environment applies as a whole"
		}
		return Blocked, stop.String()
	}
}

// unapplied explains a root with pending merges and no recorded stop. oldest is the age of the first.
func (p *progress) unapplied(oldest int, inRun bool) (State, string) {
	switch status := report.Status(p.run.Status); {
	case !p.Settings.ApplyOnMerge:
		return Waiting, "waits for someone to apply it; the environment does not apply on merge"
	case p.age(p.green) > oldest:
		return Pending, "waits for CI to pass"
	case p.Settings.InCI():
		return Pending, "waits for its apply job in CI, which may be running or have failed"
	case inRun && (status == report.Failed || status == report.PlanFailed):
		return Failed, "the environment's apply: " + p.run.Verdict
	case inRun && (status == report.Waiting || status == report.Refused):
		return Waiting, "the environment's apply: " + p.run.Verdict
	}
	return Pending, "waits for the apply to start"
}
