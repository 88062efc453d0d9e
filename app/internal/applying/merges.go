package applying

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// invalidDependency names the op of an approval that a merge relies on and that is no longer valid.
func invalidDependency(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply, m record.Merge) (string, error) {
	for _, r := range m.ReliesOn {
		if valid, err := recording.RelianceValid(ctx, st, site, snap, a.Prefix, a.Policy, r); err != nil || !valid {
			return r.Op, err
		}
	}
	return "", nil
}

// Relinked reports whether a merge record has been completed since the apply read it: a direct push
// has got its pull request, or a provisional record is final.
func (a *Apply) Relinked(snap *ledger.Snapshot) (bool, error) {
	for _, then := range a.Merges {
		now, err := repository.ReadMerge(snap, a.Prefix, then.Env, then.Commit)
		if err != nil || now != nil && (then.Direct() && !now.Direct() || then.Provisional && !now.Provisional) {
			return err == nil, err
		}
	}
	return false, nil
}

// readMerges loads the approved plans of the range, newest first. The report lists all merges.
func readMerges(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, t Target, a *Apply) ([]cover.Merge, error) {
	var err error
	if a.Report.Green.Merges, a.Merges, err = MergesOf(snap, t); err != nil {
		return nil, err
	}
	if a.EarlierApprovals, err = a.countEarlier(snap); err != nil {
		return nil, err
	}
	plans, err := approvedPlans(ctx, st, site, snap, a)
	for _, p := range plans {
		if m := a.mergeAt(p.Commit); p.Revoked && !p.AtGate && p.LostReliance == "" {
			a.Report.Green.Merges[a.position(p.Commit)] = recording.RowOf(*m, false, p.Invalid)
		}
	}
	return plans, err
}

// mergeAt returns the record of a commit of the range, or nil.
func (a *Apply) mergeAt(commit string) *record.Merge {
	if i := slices.IndexFunc(a.Merges, func(m record.Merge) bool { return m.Commit == commit }); i >= 0 {
		return &a.Merges[i]
	}
	return nil
}

// position counts the commits of the range that are newer than one. It is -1 outside the range.
func (a *Apply) position(commit string) int {
	return slices.IndexFunc(a.Report.Green.Merges, func(m report.Merge) bool { return m.Commit == commit })
}

// MergesOf returns the commits of the range, newest first, and their merge records.
func MergesOf(snap *ledger.Snapshot, t Target) (rows []report.Merge, merges []record.Merge, err error) {
	for _, c := range repository.Between(t.line, t.Commit, t.base) {
		m, err := repository.ReadMerge(snap, t.Prefix, t.Policy.Env.Name, c.SHA)
		if err != nil {
			return nil, nil, err
		}
		row := report.Merge{Commit: c.SHA}
		if m != nil {
			if len(rows) > 0 && rows[len(rows)-1].Commit == m.PartOf {
				continue
			}
			row.PR, row.Approved, row.ApprovedBy = m.PR, m.Approved, m.Approval.ApprovedBy
			merges = append(merges, *m)
		}
		rows = append(rows, row)
	}
	return rows, merges, nil
}
