package mergestatus

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// The states of a root that package rootstate does not define.
const (
	RootCancelled rootstate.State = "cancelled"
	// RootApplied is a root that has finished in a run which continues.
	RootApplied rootstate.State = "applied"
)

// Root has the facts about a root in one environment and project.
type Root struct {
	Place

	Name string
	Env  *rootstate.Overview
	// Applied is the newest merge that changed the root and has applied, and Pending the oldest that has not. Either may
	// be "".
	Applied, Pending string
	// InRun is the root's progress in the newest running apply. The ledger gets it only when that apply ends.
	InRun InRun
}

// InRun is a root's result in an apply that is still running. It is zero until the root has applied or stopped.
type InRun struct {
	Stop    record.Stop
	Applied bool
}

// RootStanding is a root's state, with the reason in words.
type RootStanding struct {
	State  rootstate.State
	Reason string
	// Running reports that this is its state in a running apply.
	Running bool
}

func (r Root) standing(merges index) RootStanding {
	o := r.Env
	root := o.Root(r.Name)
	at := o.Reached(r.Name)
	stopped := root.Stop.Cause != ""
	running := o.Run.Status == rootstate.Running
	switch {
	case root.Freeze != nil:
		return RootStanding{State: rootstate.Frozen, Reason: fmt.Sprintf("frozen by %s: %q", root.Freeze.By, root.Freeze.Reason) + r.remarks(merges)}
	case at != "" && o.Age(at) == len(o.IDs):
		return RootStanding{State: rootstate.Unknown, Reason: "its applied commit " + project.Short(at) + " is not on " + o.Settings.Branch}
	case root.Stop.Cause == record.Applying:
		return r.applying("an apply of " + project.Short(root.Stop.Started) + " is running")
	case running && stopped:
		return r.applying("an apply is running; before it: " + root.Stop.String())
	case running && r.isInRun():
		return r.applying("an apply is running")
	case root.Stop.Cause == record.Frozen:
		return r.unlessHeldUp(merges, RootStanding{State: rootstate.Pending, Reason: "waits for an apply, now that its freeze has ended"})
	case stopped:
		return r.stopped(merges, root.Stop)
	case r.Pending != "":
		return r.unlessHeldUp(merges, r.pending())
	case r.Applied == "" && root.State == record.State{}:
		return r.unlessHeldUp(merges, RootStanding{State: rootstate.NotApplied})
	}
	return RootStanding{State: rootstate.UpToDate}
}

// stopped explains a root that the last apply did not finish. Its merge may since have met an obstacle that the ledger does
// not have, such as a failed check. The recorded stop would then name a step that ends nothing.
func (r Root) stopped(merges index, stop record.Stop) RootStanding {
	s := RootStanding{State: stateOf(stop.Cause), Reason: r.explain(stop) + r.remarks(merges)}
	if s.State != rootstate.Waiting && s.State != rootstate.Blocked {
		return s
	}
	if e, found := merges.find(r.Place, func(e Entry) bool { return e.Merge == r.Pending && e.isObstructed() }); found {
		return RootStanding{State: rootstate.Waiting, Reason: e.Summary}
	}
	_, denied := merges.find(r.Place, func(e Entry) bool { return slices.Contains(e.Denied, r.Name) })
	if denied && stop.Cause == record.NotApproved {
		s.Reason = "is denied by a policy that nobody can waive; merge a fix or a revert"
	}
	return s
}

// isObstructed reports whether something outside the merge's run has to be put right first.
func (s Standing) isObstructed() bool {
	outside := s.Reason.Next() == NextFix || s.Reason.NeedsOperator()
	return s.Outcome == note.Failure && outside && s.Reason != ReasonDenied && s.Source != FromRewrite
}

// stateOf is rootstate.StateOf, but shows a step with an unknown outcome as failed, to agree with its merge's reason
// and its notification.
func stateOf(cause record.Cause) rootstate.State {
	switch {
	case cause == record.Cancelled:
		return RootCancelled
	case cause.Lost():
		return rootstate.Failed
	}
	return rootstate.StateOf(cause)
}

func (r Root) isInRun() bool {
	return r.Pending != "" && r.Env.Age(r.Env.Run.Commit) <= r.Env.Age(r.Pending)
}

func (r Root) applying(reason string) RootStanding {
	s := RootStanding{State: rootstate.Applying, Reason: reason, Running: true}
	switch stop := r.InRun.Stop; {
	case stop.Cause != "":
		s.State = stateOf(stop.Cause)
		s.Reason = stop.String()
	case r.InRun.Applied:
		s.State = RootApplied
		s.Reason = "its run continues"
	}
	return s
}

func (r Root) explain(stop record.Stop) string {
	if stop.Cause != record.NotStarted || r.Env.Settings.ByRoot {
		return stop.String()
	}
	stops := r.Env.Holds.Stopped
	for _, name := range slices.Sorted(maps.Keys(stops)) {
		if cause := stops[name].Cause; cause != record.NotStarted && cause != record.Dependency {
			return "waits for " + name + ", because the environment applies as a whole"
		}
	}
	return stop.String()
}

// remarks returns text to append to the reason why a root is stopped: that the earlier environment it waits for has
// failed, or that it also needs an approval.
func (r Root) remarks(merges index) (text string) {
	if e, found := merges.find(r.Place, func(e Entry) bool { return e.Cause.Failed }); found && r.waitsFor(e.Cause) {
		text += "; " + e.Cause.failure()
	}
	if _, found := merges.find(r.Place, func(e Entry) bool { return slices.Contains(e.Unapproved, r.Name) }); found {
		text += "; also needs an approval"
	}
	return text
}

func (r Root) waitsFor(c Cause) bool {
	stop := r.Env.Root(r.Name).Stop
	if stop.Cause != record.After || stop.By != c.Env {
		return false
	}
	return c.Whole || slices.Contains(stop.Merges, c.Commit)
}

// knownToLedger are the reasons to wait that the ledger shows too. For these, it is newer than a merge's stored state.
var knownToLedger = []Reason{ReasonRecording, ReasonChecks, ReasonApplying, ReasonApproval, ReasonDenied, ReasonFailed, ReasonFrozen, ReasonEarlier}

// unlessHeldUp returns fromLedger, unless the root's pending merge waits for something that the ledger cannot see, such as
// a worker. It then returns that merge's reason.
func (r Root) unlessHeldUp(merges index, fromLedger RootStanding) RootStanding {
	e, found := merges.find(r.Place, func(e Entry) bool { return e.Merge == r.Pending && !e.Done() })
	if !found { // a merge without a record may concern any root
		e, found = merges.find(r.Place, func(e Entry) bool { return e.Reason == ReasonNoWorker })
	}
	if !found {
		return fromLedger
	}
	failedOutsideRun := e.Source == "" && e.Outcome == note.Failure
	switch {
	case slices.Contains(knownToLedger, e.Reason) && !failedOutsideRun:
		return fromLedger
	case e.Outcome != note.Failure || fromLedger.State == rootstate.NotApplied:
		return RootStanding{State: fromLedger.State, Reason: e.Summary}
	case e.Reason == ReasonFailed || e.Source == FromJob:
		return RootStanding{State: rootstate.Failed, Reason: e.Summary}
	}
	return RootStanding{State: rootstate.Waiting, Reason: e.Summary}
}

// pending explains a root that has a pending merge and no recorded stop.
func (r Root) pending() RootStanding {
	o := r.Env
	status := report.Status(o.Run.Status)
	runFailed := status == report.Failed || status == report.PlanFailed
	runWaits := status == report.Waiting || status == report.Refused
	switch {
	case !o.Settings.ApplyOnMerge:
		return RootStanding{State: rootstate.Waiting, Reason: "waits for someone to apply it; the environment does not apply on merge"}
	case o.Age(o.Green) > o.Age(r.Pending) && o.GreenOnMerge:
		return RootStanding{State: rootstate.Pending, Reason: NotStarted.Summary}
	case o.Age(o.Green) > o.Age(r.Pending):
		return RootStanding{State: rootstate.Pending, Reason: "waits for CI to pass"}
	case o.Settings.InCI():
		return RootStanding{State: rootstate.Pending, Reason: "waits for its apply job in CI, which may be running or have failed"}
	case r.isInRun() && runFailed:
		return RootStanding{State: rootstate.Failed, Reason: "the environment's apply: " + o.Run.Verdict}
	case r.isInRun() && runWaits:
		return RootStanding{State: rootstate.Waiting, Reason: "the environment's apply: " + o.Run.Verdict}
	}
	return RootStanding{State: rootstate.Pending, Reason: "waits for the apply to start"}
}
