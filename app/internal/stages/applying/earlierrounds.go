package applying

import (
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/run"
)

// heldByLedger makes a root wait for a round if the ledger shows that a round has already asked to approve its current
// plan. That approval is needed even if the stored run is lost, or merges now cover the root.
func heldByLedger(a *Apply, snap *ledger.Snapshot, covered cover.Report) error {
	if a.Release != nil { // a promote has its waiting roots in its attempt record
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
