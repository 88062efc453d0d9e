package applying

import (
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// verdict checks a gate's approvals on a snapshot of the ledger, and writes nothing. It must agree with ask, or the
// server would start applies that only wait again.
func (k asker) verdict(ctx context.Context, snap *ledger.Snapshot, g GatedPlan) (gate.Verdict, error) {
	q, err := k.approvals().Question(ctx, g.Gate, g.Plan.Document)
	if err != nil {
		return gate.Verdict{}, err
	}
	plan := gatePlan(g.Plan)
	if g.State == applygates.Open { // the roots may have been planned again since the approval
		return guards.DecideGate(ctx, snap, k.apply.Prefix, q.Query, q.Approvers, gate.Facts{Sources: g.Approval.Sources}, *plan)
	}
	return guards.DecideGate(ctx, snap, k.apply.Prefix, q.Query, q.Approvers, gate.Facts{Plan: plan})
}

// recheck checks again the approval that opened a gate.
func (k asker) recheck(ctx context.Context, snap *ledger.Snapshot, at Opened, set *planning.PlanSet) (gate.Verdict, error) {
	g := applygates.FromRecord(applygates.Other, record.Gate{Op: k.apply.opOf(at), Gate: at.Gate, Digest: at.Digest, Sources: at.Sources})
	for _, reached := range k.apply.reached() {
		if reached.Op == g.Op && reached.Name == g.Name {
			g.Kind = reached.Kind
			g.Unenforced = reached.Unenforced
		}
	}
	return k.verdict(ctx, snap, GatedPlan{Gate: g, Plan: set})
}

// approvedAt checks again the approval that opened a gate, and loads the plan that it approved. That plan's Doc is nil
// if the gate is now closed or the ledger lacks the plan.
func (k asker) approvedAt(ctx context.Context, snap *ledger.Snapshot, at Opened, set *planning.PlanSet) (v gate.Verdict, approved cover.Side, err error) {
	a := k.apply
	if v, err = k.recheck(ctx, snap, at, set); err != nil || !v.Open {
		return v, approved, err
	}
	approved, err = guards.SideUnder(a.ApprovalRule(a.opOf(at), at.Gate), snap, a.Prefix, *v.Basis)
	approved.Attempted = a.attempted()
	return v, approved, err
}

// checkApprovals returns why an approval that the apply relies on is no longer valid, or "". set is the plan at the
// opened gates, and counts selects the approved plans to check.
func (k asker) checkApprovals(ctx context.Context, snap *ledger.Snapshot, opened []Opened, set *planning.PlanSet, counts func(merge string) bool) (string, error) {
	a := k.apply
	for _, g := range opened {
		d, err := k.recheck(ctx, snap, g, set)
		if err != nil {
			return "", err
		}
		if !d.Open {
			return fmt.Sprintf("the approval at %s %s is no longer valid", a.opOf(g), g.Gate), nil
		}
	}
	if reason, err := k.checkVotes(ctx, snap, counts); err != nil || reason != "" {
		return reason, err
	}
	plans, err := k.approvals().Recheck(ctx, snap, counts)
	for _, p := range plans {
		if p.Revoked {
			return fmt.Sprintf("the approval of %s is no longer valid", p.Name()), nil
		}
		for _, member := range a.current().Covering[history.KeyOf(&p)] {
			if p.Lacks[member] != "" {
				return p.Lacks[member], nil
			}
			if len(p.Unwaived) == 0 {
				continue
			}
			for _, o := range a.current().Set.Side().Objections(member) {
				if why := p.Unwaived[o.ID(member)]; why != "" {
					return why, nil
				}
			}
		}
	}
	return "", err
}

// checkMainPass returns why an approval of the first wave is no longer valid, or "". That also
// blocks all later waves.
func (k asker) checkMainPass(ctx context.Context, snap *ledger.Snapshot) (string, error) {
	a := k.apply
	return k.checkApprovals(ctx, snap, a.mainGates(), a.Set, func(merge string) bool {
		return len(a.Covering[merge]) > 0 || slices.Contains(a.Before.Covering, merge)
	})
}

// CanResume reports whether a gate that the apply waits at is now open, or the gate of an older unapplied commit has a
// new approval.
func CanResume(ctx context.Context, st *stage.Stage, client *repository.Client, snap *ledger.Snapshot, a *Apply) (bool, error) {
	k := asker{st, client, a}
	if a.Release == nil {
		if n, err := a.records(snap).CountAtGates(k.apply.Scope()); err != nil || n != a.EarlierApprovals {
			return err == nil, err
		}
	}
	for _, g := range ClosedGates(a) {
		if v, err := k.verdict(ctx, snap, g); err != nil || v.Open {
			return v.Open, err
		}
	}
	return false, nil
}

// VerdictNow checks a closed gate again, for display. The stored answer may be outdated, because an approval or a
// revocation that leaves the gate closed starts no run.
func VerdictNow(ctx context.Context, st *stage.Stage, client *repository.Client, snap *ledger.Snapshot, a *Apply, g GatedPlan) (gate.Verdict, error) {
	lines, err := guards.GateLines(snap, a.Prefix, g.Op)
	k := asker{st, client, a}
	keys := a.voteKeys(awaitingVotes(k.apply, g))
	if err != nil || len(keys) == 0 && !slices.ContainsFunc(lines, func(l gate.Record) bool { return l.IsResolution() || l.RevokedBy != "" }) {
		return gate.Verdict{Missing: g.Missing}, err
	}
	v, err := k.verdict(ctx, snap, g)
	if err != nil {
		return v, err
	}
	votes, err := k.approvals().Votes(ctx, snap, keys, g.Plan.Side())
	return withVotes(k.apply, v, g, votes), err
}

// RuleAt returns the review rule of one of the apply's gates. See [history.ReviewRule].
func RuleAt(ctx context.Context, client *repository.Client, a *Apply, gateName string, doc *changeset.Document) (*gate.ReviewRule, error) {
	return history.ReviewRule(ctx, client, a.Scope(), gateName, doc)
}
