package rootstate

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/record"
)

// Earlier is what the environment that applies first has done with some merges. It is zero if there is none.
type Earlier struct {
	Name string
	// Wait counts from that environment's apply.
	Wait time.Duration
	// Applied has when it applied each merge. The time is zero for a merge that changed nothing there.
	Applied map[string]time.Time
}

// stop returns why merges wait for the earlier environment, or the zero Stop.
func (e Earlier) stop(merges []string, now time.Time) record.Stop {
	if e.Name == "" {
		return record.Stop{}
	}
	stop := record.Stop{Cause: record.After, By: e.Name, Merges: merges}
	var last time.Time
	for _, commit := range merges {
		at, applied := e.Applied[commit]
		if !applied {
			return stop
		}
		if at.After(last) {
			last = at
		}
	}
	if stop.Until = last.Add(e.Wait); e.Wait > 0 && now.Before(stop.Until) {
		return stop
	}
	return record.Stop{}
}

// Untried returns a hold for each root that carries a change which never applied in the earlier
// environment, because a merge for that environment alone undid it. undoing has those merges by the
// commit that they undid. The holds ask for a new approval, and are not stored.
func (a Apply) Untried(undoing map[string]record.Merge) (holds []record.Hold) {
	for _, m := range slices.Backward(a.Merges) {
		later, undone := undoing[m.Commit]
		for _, root := range slices.Sorted(maps.Keys(a.Plans)) {
			if undone && a.Carries(m, root) && !slices.Contains(a.Carried(root), later.Commit) {
				holds = append(holds, record.Hold{
					Cause: record.NotApproved, Members: []string{root}, Timestamp: later.Timestamp,
					Reason: fmt.Sprintf("would be the first of %s, which %s reverted or changed in %s before it applied there", MergeName(m), MergeName(later), a.Earlier.Name),
				})
			}
		}
	}
	return holds
}
