package applying

import (
	"context"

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

// Relinked reports whether a commit that the apply took for a direct push has since been
// recorded with its pull request.
func (a *Apply) Relinked(snap *ledger.Snapshot) (bool, error) {
	for _, then := range a.Merges {
		now, err := repository.ReadMerge(snap, a.Prefix, then.Env, then.Commit)
		if err != nil || now != nil && then.Direct() && !now.Direct() {
			return err == nil, err
		}
	}
	return false, nil
}

// readMerges loads the approved merges, newest first, and checks that each approval is still valid.
// The report lists all merges.
func readMerges(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, t Target, a *Apply) ([]cover.Merge, error) {
	var err error
	if a.Report.Green.Merges, a.Merges, err = MergesOf(snap, t); err != nil {
		return nil, err
	}
	return coverMerges(ctx, st, site, snap, a)
}

// coverMerges returns the apply's approved merges.
func coverMerges(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply) ([]cover.Merge, error) {
	var out []cover.Merge
	for _, m := range a.Merges {
		if m.Approved == nil {
			continue
		}
		merge, err := coverMerge(ctx, st, site, snap, a, m)
		if err != nil {
			return nil, err
		}
		out = append(out, merge)
	}
	return out, nil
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

func coverMerge(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply, m record.Merge) (cover.Merge, error) {
	valid, err := recording.MergeApprovalValid(ctx, site, snap, a.Prefix, a.Policy, m)
	if err != nil {
		return cover.Merge{}, err
	}
	side, err := recording.MergeSide(snap, a.Prefix, a.Policy, m)
	if err != nil {
		return cover.Merge{}, err
	}
	lost, err := invalidDependency(ctx, st, site, snap, a, m)
	if err != nil {
		return cover.Merge{}, err
	}
	return cover.Merge{
		PR: *m.PR, Commit: m.Commit, Op: m.Op, Gate: m.Gate, Digest: *m.Approved, Revoked: !valid || lost != "", LostReliance: lost, Side: side,
	}, nil
}
