package recording

import (
	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// ReviewedLate reports whether a merge was recorded before chant read a review, an approval or a waiver from
// before the merge. Its record is then written again. m may be nil.
func ReviewedLate(snap *ledger.Snapshot, m *record.Merge) bool {
	if m == nil || m.PR == nil || m.Digest.IsZero() {
		return false
	}
	lines, err := guards.GateLines(snap, project.LedgerPrefix(m.Project), m.Op)
	return err == nil && onlyFromForgeSince(lines, *m)
}

// onlyFromForgeSince reports whether the ledger has approvals newer than the record, and all came from the forge. Those
// were posted before the merge and read late. Any other was given after the merge, and must not come to count.
func onlyFromForgeSince(lines []gate.Record, m record.Merge) (found bool) {
	for _, l := range lines {
		otherEnv := l.Environment != "" && l.Environment != m.Env
		if !l.IsResolution() || l.Timestamp <= m.Timestamp || otherEnv {
			continue
		}
		if l.Origin != "forge" {
			return false
		}
		found = true
	}
	return found
}

// renewed returns an approved record with a later timestamp, so that the approvals and waivers that were read late
// count. It does not plan again, because the merge's apply may have begun to change the state.
func (r *recording) renewed(snap *ledger.Snapshot, m record.Merge) (record.Merge, error) {
	lines, err := guards.GateLines(snap, project.LedgerPrefix(m.Project), m.Op)
	at, _ := gate.Stamp(lines, r.Now())
	m.Timestamp = gate.Timestamp(at)
	return m, err
}
