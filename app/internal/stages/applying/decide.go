package applying

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// decide finds the approvals of the plan, and stops the roots that may not start. It ends the apply if there is
// nothing to do, or if nothing may start.
func (rn *runner) decide(ctx context.Context) error {
	a := rn.apply
	if err := rn.authorise(ctx); err != nil {
		return err
	}
	warnOfUnended(a, rn.in)
	relyOnHotfixes(a)
	offers, err := hotfixRequests(a)
	if err != nil {
		return err
	}
	_, err = rn.asker().ask(ctx, offers...)
	return err
}

// authorise asks the main gate after a rewrite of the branch, and otherwise leaves the decision to the strategy.
func (rn *runner) authorise(ctx context.Context) error {
	a := rn.apply
	rewrite := rootstate.Unapproved(a.States)
	needsRewriteApproval := rewrite != nil && a.Release == nil && len(a.Set.Members) > 0
	if !needsRewriteApproval {
		return a.strategy().authorise(ctx, rn)
	}
	if err := rn.approveRewrite(ctx, rewrite); err != nil {
		return err
	}
	stopMembers(a, rn.Now())
	return nil
}

// hasNothingLeft reports whether no root has changes or waits, so that the commit can be recorded as applied at once.
func hasNothingLeft(a *Apply, covered cover.Report, now time.Time) bool {
	idle := !slices.ContainsFunc(covered.Members, func(v cover.Verdict) bool { return v.Status != cover.NothingToDo })
	switch {
	case HasBusy(a):
		return false
	case len(covered.Members) == 0:
		return true
	}
	return idle && !endsAtGate(a) && !a.facts().Waits(now)
}

// rely stores in the apply who gave the approvals that cover the roots of a coverage report. It returns those approvals
// in the form of Pass.Covering, to be checked again before each step.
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
			covering[key] = lists.Union(covering[key], []string{v.Member})
			if owners := by.Owners[v.Member]; by.AtGate && len(owners) > 0 { // for a pull request, the merge's record lists the owners
				a.Approvers[ownersKey(key, v.Member)] = owners
			}
			if m := a.MergeAt(by.Commit); !by.AtGate && !by.Partial && m != nil {
				a.Approvers[key] = m.Approval.ApprovedBy
			} else if a.Approvers[key] == nil {
				a.Approvers[key] = by.Approvers
				a.Earlier = append(a.Earlier, recordOf(by))
			}
		}
	}
	return covering
}

// recordOf converts an approval at a gate for the ledger. It names the user if the approval is one of several that are
// needed.
func recordOf(by *cover.Merge) record.Gate {
	g := record.Gate{Op: by.Op, Gate: by.Gate, Digest: by.Digest, Sources: by.Hash()}
	if by.Partial {
		g.Approver = by.Approvers[0]
	}
	return g
}

// allow records how the main pass was approved, and by whom. via is one of the record.Via constants.
func (a *Apply) allow(via string, covering map[string][]string) {
	a.State.Via = via
	a.Covering = covering
	if via != record.ViaMerges {
		return
	}
	var names []string
	for _, m := range a.Merges {
		if len(covering[m.Commit]) > 0 {
			names = lists.Union(names, m.Approval.ApprovedBy)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(covering)) {
		for _, member := range covering[key] {
			names = lists.Union(names, a.approversAt(key, member))
		}
	}
	a.Approval = report.Approval{Status: report.Approved, ApprovedBy: names}
}

// ownersKey returns the key of Apply.Approvers for the owners who approved one root of an approved plan.
func ownersKey(key, member string) string { return key + " owners of " + member }

// approversAt returns who approved a root in one approved plan, including its owners.
func (a *Apply) approversAt(key, member string) []string {
	return slices.Concat(a.Approvers[key], a.Approvers[ownersKey(key, member)])
}
