package applying

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Relinked reports whether a merge record has been written or completed since the apply read it: a
// direct push has got its pull request, a provisional record is final, its base is corrected, or a late review counts.
func (a *Apply) Relinked(snap *ledger.Snapshot) (bool, error) {
	for _, row := range cmp.Or(a.Report.Green, &report.Green{}).Merges {
		then := a.mergeAt(row.Commit)
		now, err := repository.ReadMerge(snap, a.Prefix, a.Report.Env, row.Commit)
		if err != nil || now != nil && (then == nil || then.Direct() && !now.Direct() || then.Provisional && !now.Provisional || then.Base != now.Base || then.Approved == nil && now.Approved != nil) {
			return err == nil, err
		}
	}
	return false, nil
}

// readMerges loads the approved plans of the range, newest first. The report lists all merges.
func readMerges(ctx context.Context, st *stage.Stage, in ApplyInput, snap *ledger.Snapshot, t Target, a *Apply) ([]cover.Merge, error) {
	commits, records, err := t.unapplied(snap)
	if err != nil {
		return nil, err
	}
	a.Merges = records
	a.Report.Green.Merges = mergeRows(commits, records)
	if a.EarlierApprovals, err = a.records(snap).CountAtGates(a.scope()); err != nil {
		return nil, err
	}
	if err := a.readHolds(snap, in, t, st.Now()); err != nil {
		return nil, err
	}
	var fresh cover.Side
	if a.Set != nil {
		fresh = a.Set.Side()
	}
	plans, err := (asker{st, in.Site, a}).approvals().Plans(ctx, snap, fresh)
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

// mergeRows describes merges for the report.
func mergeRows(commits []string, records []record.Merge) (rows []report.Merge) {
	for _, m := range (rootstate.Span{}).WithMerges(commits, records).Merges {
		rows = append(rows, recording.RowOf(m, true, ""))
	}
	return rows
}
