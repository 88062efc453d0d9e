package rootstate

import (
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// CancelMerge stops some roots from applying a merge until a person resumes them, or approves a new plan.
func (e *Env) CancelMerge(merge string, roots []string, by, timestamp string) {
	hold := record.Hold{Cause: record.Cancelled, Merge: merge, Members: roots, By: by, Reason: "was cancelled by " + by, Timestamp: timestamp}
	e.Holds.Holds = append(e.Holds.Holds, hold) // older holds stay, because they also stop older commits
}

// OwnedBy returns the given roots whose unapplied changes belong to a merge.
func (r Range) OwnedBy(merge string, roots []string) []string {
	return slices.DeleteFunc(slices.Clone(roots), func(root string) bool { return !slices.Contains(r.owners(root), merge) })
}

// isHeldBy reports whether a hold stops a root in this apply. A hold that cancels a merge does so only if the range has
// that merge and the root has not applied it.
func (r Range) isHeldBy(h record.Hold, root string) bool {
	return h.Merge == "" || slices.Contains(r.Commits, h.Merge) && !r.HasApplied(root, h.Merge)
}

// cancelOf returns the hold, in now, that cancels one of a root's merges and was added after r.Holds were read.
func (r Range) cancelOf(root string, now record.Holds) (_ record.Hold, found bool) {
	for _, h := range now.Holds {
		same := func(read record.Hold) bool { return read.Merge == h.Merge && read.Timestamp == h.Timestamp }
		if h.Merge != "" && h.Has(root) && r.isHeldBy(h, root) && !slices.ContainsFunc(r.Holds.Holds, same) {
			return h, true
		}
	}
	return record.Hold{}, false
}

// Withdrawn returns the stops of those roots whose changes are reverted, or were cancelled while their apply was running.
func (r Range) Withdrawn(roots []string, now record.Holds, reverted Stops) Stops {
	stops := Stops{}
	for _, root := range roots {
		if h, cancelled := r.cancelOf(root, now); cancelled {
			stops[root] = record.Stop{Cause: record.Cancelled, By: h.By}
		} else if stop, found := reverted[root]; found {
			stops[root] = stop
		}
	}
	return stops
}

// asCancelled corrects the stop of a step that failed because a cancel interrupted it.
func asCancelled(stop record.Stop) record.Stop {
	if stop.Cause == record.Failed {
		stop.Cause = record.Cancelled
	}
	return stop
}

// takeHolds removes and returns the holds that match.
func (e *Env) takeHolds(matches func(record.Hold) bool) (taken []record.Hold) {
	var rest []record.Hold
	for _, h := range e.Holds.Holds {
		if matches(h) {
			taken = append(taken, h)
		} else {
			rest = append(rest, h)
		}
	}
	e.Holds.Holds = rest
	return taken
}
