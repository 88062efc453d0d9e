package guards

import (
	"context"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// Hiding the copies of sensitive values changes a plan's digest and hash. This file lets a stored approval
// of the earlier digest count, whether it is from before an upgrade or from before the value became sensitive.

// unhiddenQuery returns the query and the plan with the digest and hash that they had before copies of sensitive values
// were hidden. ok is false if the hiding changed nothing.
func unhiddenQuery(q gate.Query, plan cover.Side) (_ gate.Query, earlier cover.Side, ok bool) {
	earlier, ok = plan.BeforeHiding()
	if ok && digest.Same(q.Digest, plan.Doc.Digest) { // a round or a wave has another digest, which stays
		q.Digest = earlier.Doc.Digest
	}
	return q, earlier, ok
}

// beforeHiding returns an open outcome if the plan is approved under the digest that it had before copies of sensitive
// values were hidden.
func (q Question) beforeHiding(ctx context.Context, snap *ledger.Snapshot) (closed Outcome, _ error) {
	if q.Plan == nil {
		return closed, nil
	}
	plan := *q.Plan
	query, side, hidden := unhiddenQuery(q.Query, plan.Side)
	if !hidden {
		return closed, nil
	}
	plan.Side = side
	v, err := DecideGate(ctx, snap, project.LedgerPrefix(q.Project), query, q.Approvers, gate.Facts{Plan: &plan})
	if err != nil || !v.Open {
		return closed, err
	}
	return Outcome{Verdict: v, Earlier: query.Digest}, nil
}
