package guards

import (
	"context"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// beforeRefresh returns an open outcome if the approved plan differs from this one only in computed values. Those can
// change the digest at every refresh, so the gate might otherwise never open. now is the verdict on q.
func (q Question) beforeRefresh(ctx context.Context, snap *ledger.Snapshot, now gate.Verdict) (closed Outcome, _ error) {
	if q.Plan == nil || now.Code != gate.CodeOtherDigest || now.Basis == nil {
		return closed, nil
	}
	prefix := project.LedgerPrefix(q.Project)
	approved, err := SideUnder(q.Query.Rule, snap, prefix, *now.Basis)
	if err != nil || !cover.Refreshed(approved, q.Plan.Side) {
		return closed, err
	}
	plan := *q.Plan
	plan.Side = approved
	q.Query.Digest = now.Basis.PlanDigest
	v, err := DecideGate(ctx, snap, prefix, q.Query, q.Approvers, gate.Facts{Plan: &plan})
	if err != nil || !v.Open {
		return closed, err
	}
	return Outcome{Verdict: v, Earlier: q.Query.Digest}, nil
}

// StillOpen checks on a snapshot of the ledger that a gate which opened is still open. It writes nothing.
func (q Question) StillOpen(ctx context.Context, snap *ledger.Snapshot) (bool, error) {
	v, err := DecideGate(ctx, snap, project.LedgerPrefix(q.Project), q.Query, q.Approvers, gate.Facts{Plan: q.Plan})
	if err != nil || v.Open {
		return v.Open, err
	}
	out, err := q.beforeRefresh(ctx, snap, v)
	return out.Open, err
}
