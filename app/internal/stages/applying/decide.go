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

// decide finds the approvals of the plan, and stops the members that may not start. It ends the apply if
// that has nothing to do, or has to wait as a whole.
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

// hasNothingLeft reports whether the commit can be recorded as applied at once.
func hasNothingLeft(a *Apply, covered cover.Report, now time.Time) bool {
	idle := !slices.ContainsFunc(covered.Members, func(v cover.Verdict) bool { return v.Status != cover.NothingToDo })
	return !HasBusy(a) && (len(covered.Members) == 0 || idle && !endsAtGate(a) && !a.facts().Waits(now))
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
			covering[key] = lists.Union(covering[key], []string{v.Member})
			if owners := by.Owners[v.Member]; by.AtGate && len(owners) > 0 { // a merge's record lists its own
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

// recordOf names an approval at a gate, or one person's share in a quorum.
func recordOf(by *cover.Merge) record.Gate {
	g := record.Gate{Op: by.Op, Gate: by.Gate, Digest: by.Digest, Sources: by.Hash()}
	if by.Partial {
		g.Approver = by.Approvers[0]
	}
	return g
}

// allow records what authorises the apply.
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

// ownersKey is where Apply.Approvers has the owners who approved a member of a plan.
func ownersKey(key, member string) string { return key + " owners of " + member }

// approversAt returns who approved a member in the plan with a key.
func (a *Apply) approversAt(key, member string) []string {
	return slices.Concat(a.Approvers[key], a.Approvers[ownersKey(key, member)])
}
