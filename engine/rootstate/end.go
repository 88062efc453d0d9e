package rootstate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// End is the facts about how an apply ended.
type End struct {
	// Token identifies the apply's attempt.
	Token string
	// Reserved is set if the apply has not ended, but lets a newer apply start while it finishes these roots.
	Reserved []string
	// Stops is the result of Decide. Results has every planned root, and is nil if the apply did not start.
	Stops   Stops
	Results map[string]Result
	// Record is the apply record to store. It is set only if every root is up to date.
	Record *record.Apply
	// Cancelled says who cancelled the apply, as in "cancelled by alice".
	Cancelled string
	// Seen identifies the approvals that the apply read. Retry reports that a person ran it again.
	Seen  []string
	Retry bool
	// StartedAt and EndedAt are timestamps.
	StartedAt, EndedAt string
	// States is nil if the apply does not track the states of roots.
	States []StateUse
	// Ran are the roots that have applied changes at the commit. Idle has, for the other roots, the merges whose code
	// has not run; see History.
	Ran  []string
	Idle map[string]record.Idle
}

// Result is how far one root got in an apply that started.
type Result struct {
	Status run.Status
	// Started reports that it started in any pass.
	Started   bool
	BlockedBy string
	WaitsAt   GateKind
}

// GateKind is a kind of gate that an apply can reach after it has started.
type GateKind int

// The kinds of gate.
const (
	NoGate GateKind = iota
	// RoundGate is the gate of a round or a wave. ChangedReadGate is used instead if an output that the root reads has
	// changed.
	RoundGate
	ChangedReadGate
	ComponentGate
)

// stop returns why a root that was allowed to start at a commit did not finish, or the zero Stop.
func (r Result) stop(commit string, cancelled bool) (stop record.Stop) {
	if r.Started {
		stop.Started = commit
	}
	switch done := r.Status == run.Applied || r.Status == run.NoChanges; {
	case done && r.WaitsAt != ComponentGate:
		return record.Stop{}
	case cancelled && !done:
		stop.Cause = record.Cancelled
	case r.Status == run.Failed:
		stop.Cause = record.Failed
	case r.WaitsAt == ChangedReadGate:
		stop.Cause = record.ReadChanged
	case r.WaitsAt != NoGate:
		stop.Cause = record.NotApproved
	case r.BlockedBy != "":
		stop.Cause = record.Dependency
		stop.By = r.BlockedBy
	default:
		stop.Cause = record.NotStarted
	}
	return stop
}

// Left returns why each root is not up to date, now that the apply has ended.
func (a Apply) Left(end End) Stops {
	switch {
	case end.Record != nil:
		return nil
	case a.Plans == nil: // planning failed, so the earlier stops stay
		return a.Holds.Stopped
	}
	left := Stops{}
	for root := range a.Plans {
		stop := end.Stops[root]
		if slices.Contains(end.Reserved, root) {
			stop = record.Stop{Cause: record.Applying, Started: a.Commit}
		} else if stop.Cause == "" && end.Results != nil {
			stop = end.Results[root].stop(a.Commit, end.Cancelled != "")
		}
		if stop.Cause != "" {
			stop.Started = cmp.Or(stop.Started, a.StartedAt(root))
			stop.Upstream = a.Upstream[root]
			left[root] = stop
		}
	}
	return left
}

// After records the end of an apply. An apply that has started must own the environment's attempt, or be finishing its
// reserved roots. A drift correction advances no root, because its commit counts as applied already.
func (e *Env) After(a Apply, end End) {
	own := e.Own(a, end.Token)
	left := a.Left(end)
	e.recordRunning(a, end, own)
	e.Ran(slices.DeleteFunc(slices.Clone(end.Ran), func(root string) bool { return !own(root) }))
	if a.Path == Correction {
		return
	}
	if !e.Continues(end.Token) {
		e.recordRun(a, end, left)
	}
	e.recordStops(a, end, left, own)
	if end.States != nil {
		e.recordStates(a, end, own)
	}
	finished := func(root string) bool { return own(root) && left[root].Cause == "" }
	switch {
	case end.Record != nil:
		e.Applied = end.Record
		e.States.Rewrite = nil
		e.releaseLeft(a, finished)
		e.recordIdle(a, end, finished)
	case a.ByRoot && end.Results != nil:
		e.advance(a, finished)
		e.releaseLeft(a, finished)
		e.recordIdle(a, end, finished)
		e.markSettled(a, end)
	}
}

// recordRun stores what the newest apply has read, to tell when another one is due.
func (e *Env) recordRun(a Apply, end End, left Stops) {
	h := &e.Holds
	h.Commit = a.Commit
	h.Seen = end.Seen
	if len(left) == 0 && a.Plans != nil {
		h.Commit = ""
		h.Seen = nil
	}
	if end.Retry {
		e.Retry(Scope{All: true, AskedAt: end.StartedAt})
	}
}

// recordStops stores why the run's own roots did not finish, and ends the holds of those that did. It holds a root
// that was cancelled, failed, or needs a new approval because an output changed.
func (e *Env) recordStops(a Apply, end End, left Stops, own func(root string) bool) {
	h := &e.Holds
	later := e.takeHolds(func(hold record.Hold) bool { return hold.Merge != "" && !slices.Contains(a.Commits, hold.Merge) })
	others := maps.Clone(h.Stopped)
	left = maps.Clone(left)
	maps.DeleteFunc(others, func(root string, _ record.Stop) bool { return own(root) })
	maps.DeleteFunc(left, func(root string, _ record.Stop) bool { return !own(root) })
	h.Stopped = left
	if len(others) > 0 {
		maps.Copy(others, left)
		h.Stopped = others
	}
	for _, hold := range h.Holds {
		finished := slices.DeleteFunc(slices.Clone(hold.Members), func(root string) bool { return !own(root) || left[root].Cause != "" })
		if hold.Cause != record.Frozen && len(finished) > 0 {
			h.Release(finished, hold.Cause)
		}
	}
	for _, root := range slices.Sorted(maps.Keys(left)) {
		if _, cancelled := a.cancelOf(root, *h); cancelled {
			h.Stopped[root] = asCancelled(left[root])
		} else if hold, held := a.newHold(root, left[root].Cause, end); held {
			h.Release(hold.Members, record.Cancelled, record.Failed, record.ReadChanged)
			h.Add(hold)
		}
	}
	h.Holds = append(h.Holds, later...)
}

// newHold returns the hold that the run puts on a root's older approvals, if any.
func (a Apply) newHold(root string, cause record.Cause, end End) (_ record.Hold, held bool) {
	hold := record.Hold{Cause: cause, Members: []string{root}, Timestamp: end.EndedAt}
	switch {
	case end.Results == nil || end.Stops[root].Cause != "": // the run did not start this root
		return hold, false
	case cause == record.Cancelled:
		hold.Reason = "was " + end.Cancelled
	case cause == record.Failed && a.ByRoot:
		hold.Reason = "failed"
		hold.Source = a.Plans[root].Source
	case cause == record.ReadChanged && a.ByRoot: // use the start time, so a later approval of its round counts
		hold.Reason = "stopped because an output that it reads changed"
		hold.Timestamp = end.StartedAt
	default:
		return hold, false
	}
	return hold, true
}

// advance moves the finished roots to the apply's commit.
func (e *Env) advance(a Apply, finished func(root string) bool) {
	ahead := map[string]string{}
	maps.Copy(ahead, e.Commits().Ahead)
	for _, root := range a.Roots {
		if finished(root) {
			ahead[root] = a.Commit
		}
	}
	if e.Applied != nil {
		e.Applied.Ahead = ahead
	} else {
		e.First = &record.FirstRoots{Base: record.Base{Env: e.Name, Commit: a.Base}, Ahead: ahead}
	}
}

// AfterCommands records which command steps of a drift correction did not succeed. Their commit already counts as
// applied, so nothing else would run them again.
func (e *Env) AfterCommands(commit string, results map[string]Result) {
	if e.Holds.Stopped == nil {
		e.Holds.Stopped = Stops{}
	}
	for name, r := range results {
		delete(e.Holds.Stopped, name)
		if stop := r.stop(commit, false); stop.Cause != "" {
			stop.Started = commit
			e.Holds.Stopped[name] = stop
		}
	}
}
