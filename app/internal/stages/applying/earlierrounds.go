package applying

import (
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/run"
)

// heldByLedger holds the roots whose current plan is one that a round has asked to have approved. They need that
// approval even if the stored run is lost, or merges now cover them.
func heldByLedger(a *Apply, snap *ledger.Snapshot, covered cover.Report) error {
	if a.Release != nil { // a promote lists them in its attempt record
		return nil
	}
	newest, err := newestRound(a, snap, nil)
	if err != nil || newest == 0 {
		return err
	}
	s, err := a.newState(a.Set, a.digest())
	if err != nil {
		return err
	}
	for _, names := range roundCandidates(covered) {
		n, err := roundAskedFor(a, snap, s, a.Set.WithDependents(run.Passes{&s}, names))
		if err != nil {
			return err
		}
		for _, name := range names {
			if n > 0 {
				holdMoved(a, name, anyRead(a.Set.Members[name]))
			}
		}
	}
	return nil
}

// roundCandidates returns the sets of roots that an earlier round may have had: all that have changes, and each alone.
func roundCandidates(covered cover.Report) [][]string {
	sets := [][]string{nil}
	for _, v := range covered.Members {
		if v.Status != cover.NothingToDo {
			sets[0] = append(sets[0], v.Member)
			sets = append(sets, []string{v.Member})
		}
	}
	return sets
}
