package applying

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// RangeOf returns the commits that an apply includes, and how far each root had got before it.
func RangeOf(a *Apply) rootstate.Range { return a.span().Range }

// Relinked reports whether the ledger record of one of the apply's merges was written or completed since the apply read
// it.
func (a *Apply) Relinked(snap *ledger.Snapshot) (bool, error) {
	for _, m := range a.Included {
		now, err := repository.ReadMerge(snap, a.Prefix, a.Policy.Env.Name, m.Commit)
		if err != nil {
			return false, err
		}
		if now != nil && completes(*now, a.MergeAt(m.Commit)) {
			return true, nil
		}
	}
	return false, nil
}

// completes reports whether a merge's record says more than an earlier one, which may be nil.
func completes(now record.Merge, then *record.Merge) bool {
	if then == nil {
		return true
	}
	gotPull := then.Direct() && !now.Direct()
	becameFinal := then.Provisional && !now.Provisional
	approvedLate := now.Approved != nil && (then.Approved == nil || then.Timestamp < now.Timestamp)
	return gotPull || becameFinal || approvedLate || then.Base != now.Base
}

// OpenCorrection reports whether a is a correction that has not succeeded. a may be nil.
func OpenCorrection(a *Apply) bool {
	return a != nil && a.Correction != nil && a.Status != report.Applied && a.Status != report.Nothing
}

// WaveEnded reports whether OnlyWave has finished and later waves remain.
func (a *Apply) WaveEnded() bool {
	left := func(w report.Wave) bool { return w.Wave > a.OnlyWave && w.Status == report.WaveNotStarted }
	waits := func(w report.Wave) bool { return w.Wave <= a.OnlyWave && w.Status != report.WaveApplied }
	return a.OnlyWave > 0 && a.Status == report.Waiting && a.Passes().Halted() == "" &&
		slices.ContainsFunc(a.Waves, left) && !slices.ContainsFunc(a.Waves, waits)
}

// WaveSkipped reports whether OnlyWave did not start because an earlier wave waits or finished the commit.
func WaveSkipped(a *Apply) bool {
	started := len(a.State.Members) > 0
	return a.OnlyWave > 1 && !started && (a.Status == report.Waiting || a.Status == report.Nothing)
}
