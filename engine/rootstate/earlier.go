package rootstate

import (
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/record"
)

// Earlier is what an environment that applies first has done with some merges.
type Earlier struct {
	Name string
	// Wait is how long a merge must wait after the earlier environment has applied it.
	Wait time.Duration
	// Applied has, by commit, when the earlier environment finished each merge, including its checks. The time is zero for
	// a merge that changed nothing there.
	Applied map[string]time.Time
	// Merges has the earlier environment's merge records, by commit.
	Merges map[string]record.Merge
}

// Chain lists every environment that must apply before a given one, nearest first.
type Chain []Earlier

// stop returns why merges wait for an earlier environment, or the zero Stop. It names the first
// environment that has not applied them, or else the one whose wait ends last.
func (c Chain) stop(merges []string, now time.Time) record.Stop {
	var waiting record.Stop
	for _, e := range slices.Backward(c) {
		for _, commit := range merges {
			at, applied := e.Applied[commit]
			if !applied {
				return record.Stop{Cause: record.After, By: e.Name, Merges: merges}
			}
			if until := at.Add(e.Wait); e.Wait > 0 && now.Before(until) && until.After(waiting.Until) {
				waiting = record.Stop{Cause: record.After, By: e.Name, Merges: merges, Until: until}
			}
		}
	}
	return waiting
}

// hasYetToChange reports whether an environment has not applied a merge that may change one of some roots there.
func (c Chain) hasYetToChange(commit string, roots []string) bool {
	return slices.ContainsFunc(c, func(e Earlier) bool {
		_, applied := e.Applied[commit]
		m, recorded := e.Merges[commit]
		return !applied && slices.ContainsFunc(roots, func(root string) bool { return !recorded || Concerns(m, root, nil) == Direct })
	})
}
