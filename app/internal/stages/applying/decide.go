package applying

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// decideCover finds the approvals of the plan, and stops the members that may not start.
func decideCover(ctx context.Context, session *planning.Session, in ApplyInput, t Target, a *Apply) error {
	st := session.Stage
	snap, err := in.Site.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	if err := errors.Join(a.noteConfirmed(snap), a.readUnended(snap)); err != nil {
		return err
	}
	var merges []cover.Merge
	if a.Release == nil { // otherwise merge approvals do not count
		merges, err = readMerges(ctx, st, in, snap, t, a)
	}
	if err == nil && a.path() == rootstate.GreenApply {
		err = errors.Join(a.tracePast(ctx, session, snap, t, merges), a.findHotfixes(merges))
	}
	switch rewrite := rootstate.Unapproved(a.States); {
	case err != nil:
	case rewrite != nil && a.Release == nil && len(a.Set.Members) > 0:
		if err = approveRewrite(ctx, st, in, t, a, rewrite); err == nil {
			a.stopMembers(st.Now())
		}
	case a.byRoot():
		err = decideRoots(ctx, st, in, t, a, snap, merges)
	default:
		if err = approveWhole(ctx, st, in, t, a, snap, merges); err == nil {
			a.stopMembers(st.Now())
		}
	}
	if err != nil {
		return err
	}
	a.warnOfUnended(in)
	a.relyOnHotfixes()
	offers, err := a.hotfixRequests()
	if err != nil {
		return err
	}
	_, err = (asker{st, in.Site, a}).ask(ctx, offers...)
	return err
}

// hasNothingLeft reports whether the commit can be recorded as applied at once.
func (a *Apply) hasNothingLeft(covered cover.Report, now time.Time) bool {
	idle := !slices.ContainsFunc(covered.Members, func(v cover.Verdict) bool { return v.Status != cover.NothingToDo })
	return !HasBusy(a) && (len(covered.Members) == 0 || idle && !a.endsAtGate() && !a.facts().Waits(now))
}

// approveWhole authorises a whole plan by the merges' approvals or the green gate. An empty plan needs neither.
func approveWhole(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply, snap *ledger.Snapshot, merges []cover.Merge) error {
	if a.OnlyWave > 1 {
		return resumeAtWave(ctx, st, in, a, snap)
	}
	if asked, err := askAgain(ctx, st, in, t, a, snap); asked || err != nil {
		return err
	}
	taken, unused, err := tryResume(ctx, st, in, t, a, snap, merges)
	if taken || err != nil {
		return err
	}
	covered := a.cover(merges, a.Set)
	if a.byComponents() {
		covered = a.allowed(a.Set)
	}
	if !a.gated() {
		if err := a.heldByLedger(snap, covered); err != nil {
			return err
		}
		covered = uncoverMoved(covered, a.moved(nil))
	}
	a.Report.Green.Cover = coverRows(covered)
	if a.hasNothingLeft(covered, st.Now()) {
		return nothingToApply(ctx, st, in, t, a)
	}
	state, err := a.newState(a.Set, a.Report.Digest)
	if err != nil {
		return err
	}
	if uncovered := a.withoutHoles(covered).Uncovered(); len(uncovered) > 0 {
		inRound, err := holdForLater(ctx, st, in.Site, snap, a, &state, uncovered)
		switch {
		case err != nil:
			return err
		case !inRound:
			a.Warnings = append(a.Warnings, unused...)
			if err := explainUncovered(ctx, st, in.Site, a, covered); err != nil {
				return err
			}
			return decideGate(ctx, st, in, t, a, covered)
		}
		a.Report.Resumed = a.doneBefore()
		unused = nil // only the round remains
	}
	a.Warnings = append(a.Warnings, unused...)
	a.State = state
	if a.byComponents() {
		a.allow(record.ViaRelease, nil)
		return nil
	}
	a.allow(record.ViaMerges, a.rely(covered))
	return nil
}

// coverRows converts coverage verdicts for the report.
func coverRows(r cover.Report) []report.Cover {
	rows := make([]report.Cover, 0, len(r.Members))
	for _, v := range r.Members {
		row := report.Cover{Member: v.Member, Status: report.CoverStatus(v.Status), Code: v.Code, Reason: v.Reason}
		if v.By != nil {
			row.By = &report.CoverBy{PR: v.By.PR, Digest: v.By.Digest}
			if v.By.AtGate {
				row.By.Op = v.By.Op
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// rely notes the approvals that cover members, and returns them as Pass.Covering.
func (a *Apply) rely(r cover.Report) map[string][]string {
	covering := map[string][]string{}
	if a.Approvers == nil {
		a.Approvers = map[string][]string{}
	}
	for _, v := range r.Members {
		for _, by := range append([]*cover.Merge{v.By, v.CodeBy}, r.Also[v.Member]...) {
			if by == nil {
				continue
			}
			key := history.KeyOf(by)
			covering[key] = append(covering[key], v.Member)
			if owners := by.Owners[v.Member]; by.AtGate && len(owners) > 0 { // a merge's record lists its own
				a.Approvers[ownersKey(key, v.Member)] = owners
			}
			if m := a.mergeAt(by.Commit); !by.AtGate && m != nil {
				a.Approvers[key] = m.Approval.ApprovedBy
			} else if a.Approvers[key] == nil {
				a.Approvers[key], a.Earlier = by.Approvers, append(a.Earlier, record.Gate{Op: by.Op, Gate: by.Gate, Digest: by.Digest, Sources: by.Hash()})
			}
		}
	}
	return covering
}

// allow records what authorises the apply.
func (a *Apply) allow(via string, covering map[string][]string) {
	a.State.Via, a.Covering = via, covering
	if via != record.ViaMerges {
		return
	}
	a.Report.Approval = report.Approval{Status: report.Approved}
	for _, m := range a.Merges {
		if len(covering[m.Commit]) > 0 {
			a.Report.Approval.ApprovedBy = lists.Union(a.Report.Approval.ApprovedBy, m.Approval.ApprovedBy)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(covering)) {
		for _, member := range covering[key] {
			a.Report.Approval.ApprovedBy = lists.Union(a.Report.Approval.ApprovedBy, a.approversAt(key, member))
		}
	}
}

// ownersKey is where Apply.Approvers has the owners who approved a member of a plan.
func ownersKey(key, member string) string { return key + " owners of " + member }

// approversAt returns who approved a member in the plan with a key.
func (a *Apply) approversAt(key, member string) []string {
	return slices.Concat(a.Approvers[key], a.Approvers[ownersKey(key, member)])
}
