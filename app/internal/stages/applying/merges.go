package applying

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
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
	var err error
	if a.Report.Green.Merges, a.Merges, err = MergesOf(snap, t); err != nil {
		return nil, err
	}
	if a.EarlierApprovals, err = a.countEarlier(snap); err != nil {
		return nil, err
	}
	if err := a.readHolds(snap, in, t, st.Now()); err != nil {
		return nil, err
	}
	plans, err := approvedPlans(ctx, st, in.Site, snap, a)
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

// unspent returns the commits of the range, newest first, without those that an apply by root has
// finished with. So the approvals to check do not grow in number while one member is stopped.
func unspent(snap *ledger.Snapshot, t Target) (commits []string, _ error) {
	var last *record.Apply
	for _, c := range repository.Between(t.line, t.Commit, t.base) {
		if last == nil {
			parts, err := repository.ReadParts(snap, t.Prefix, t.Policy.Env.Name, c.SHA)
			if err != nil {
				return nil, err
			} else if len(parts) > 0 {
				last = &parts[len(parts)-1]
			}
		}
		needed := last == nil || c.SHA == t.Commit || slices.Contains(last.Pending, c.SHA)
		if !needed {
			lines, err := gating.GateLines(snap, t.Prefix, project.OpGreen(c.SHA, t.member))
			if err != nil {
				return nil, err
			}
			needed = slices.ContainsFunc(lines, func(l gate.Record) bool { return decidesFor(snap, t, l, last.Behind) })
		}
		if needed {
			commits = append(commits, c.SHA)
		}
	}
	return commits, nil
}

// decidesFor reports whether a gate's line may approve or revoke a plan of one of the members.
func decidesFor(snap *ledger.Snapshot, t Target, l gate.Record, members []string) bool {
	if !l.IsResolution() {
		return l.RevokedBy != ""
	}
	doc := gating.ApprovedDocument(snap, t.Prefix, l)
	return doc != nil && slices.ContainsFunc(doc.Members, func(m changeset.Member) bool { return slices.Contains(members, m.Member) })
}

// MergesOf returns the commits that the apply includes, newest first, and their merge records.
func MergesOf(snap *ledger.Snapshot, t Target) (rows []report.Merge, merges []record.Merge, err error) {
	commits, err := unspent(snap, t)
	if err != nil {
		return nil, nil, err
	}
	for _, commit := range commits {
		m, err := repository.ReadMerge(snap, t.Prefix, t.Policy.Env.Name, commit)
		if err != nil {
			return nil, nil, err
		}
		row := report.Merge{Commit: commit}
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

// FromLedger returns an apply that has its target's merges and no plan. It serves to derive a gate's rule.
func FromLedger(snap *ledger.Snapshot, t Target) (*Apply, error) {
	a := &Apply{
		Op: project.OpGreen(t.Commit, t.member), Policy: t.Policy, Prefix: t.Prefix, Member: t.member, Correction: t.correction, Range: Range(t), Ahead: t.ahead,
		States: &t.records.States, Upstream: map[string][]string{}, Report: report.Report{Green: &report.Green{}},
	}
	for name, stop := range t.records.Holds.Stopped {
		a.Upstream[name] = stop.Upstream
	}
	var err error
	a.Report.Green.Merges, a.Merges, err = MergesOf(snap, t)
	return a, err
}
