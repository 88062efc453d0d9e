package recording

import (
	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// ReviewedLate reports whether a merge was recorded as unapproved before the server read a review from
// before the merge. Its record is then written again. m may be nil.
func ReviewedLate(snap *ledger.Snapshot, m *record.Merge) bool {
	if m == nil || m.PR == nil || m.Approved != nil || m.Digest.IsZero() {
		return false
	}
	lines, err := gating.GateLines(snap, project.LedgerPrefix(m.Member), m.Op)
	return err == nil && onlyReviewsSince(lines, *m)
}

// onlyReviewsSince is false after any other approval, because a newer record would make that count too.
func onlyReviewsSince(lines []gate.Record, m record.Merge) (found bool) {
	for _, l := range lines {
		if !l.IsResolution() || l.Timestamp <= m.Timestamp || l.Environment != "" && l.Environment != m.Env {
			continue
		}
		if _, _, found = l.Review(); !found {
			return false
		}
	}
	return found
}
