package gating

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Hiding the copies of sensitive values changes a plan's digest and hash. This file lets the approvals and
// the lines that name the earlier ones count.

// unhiddenQuery returns the query and the plan as they were before the hiding. ok is false if they are the same.
func unhiddenQuery(q gate.Query, plan cover.Side) (_ gate.Query, earlier cover.Side, ok bool) {
	earlier, ok = plan.BeforeHiding()
	if ok && digest.Same(q.Digest, plan.Doc.Digest) { // that of a round or a wave does not change
		q.Digest = earlier.Doc.Digest
	}
	return q, earlier, ok
}

// beforeHiding returns an open outcome if the plan is approved under its earlier digest.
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
	v, err := Decide(ctx, snap, project.LedgerPrefix(q.Member), query, q.Approvers, gate.Facts{Plan: &plan})
	if err != nil || !v.Open {
		return closed, err
	}
	return Outcome{Verdict: v, Earlier: query.Digest}, nil
}

// renewal says that a plan which has waited at a gate now waits under another digest and hash. It is a line
// in the file of the earlier digest. Without a document, it does not read as a WaitingPlan.
type renewal struct {
	Op         string        `json:"op"`
	Gate       string        `json:"gate"`
	Sources    string        `json:"sources"`
	NowDigest  digest.Digest `json:"nowDigest"`
	NowSources string        `json:"nowSources"`
}

// renewalFiles returns the renewal of a plan that is about to wait. It writes no digest that the ledger lacks,
// because the earlier one would let a reader test guesses of a secret.
func renewalFiles(snap *ledger.Snapshot, prefix string, q gate.Query, plan cover.Side) ([]ledger.File, error) {
	query, earlier, hidden := unhiddenQuery(q, plan)
	if !hidden {
		return nil, nil
	}
	waited, err := WaitingPlans(snap, prefix, query)
	if err != nil || len(waited) == 0 || !earlier.Has(waited[len(waited)-1].Sources) {
		return nil, err
	}
	line, err := json.Marshal(renewal{Op: q.Op, Gate: q.Gate, Sources: waited[len(waited)-1].Sources, NowDigest: q.Digest, NowSources: plan.Hash()})
	return []ledger.File{{Path: waitingPath(prefix, query.Digest), Content: line, Append: true}}, err
}

// Renewed returns a line with the digest and the hash under which its plan waits now. Nearly always, those are its own.
func Renewed(snap *ledger.Snapshot, prefix string, line report.Line) (report.Line, error) {
	if line.Digest.IsZero() {
		return line, nil
	}
	data, _, err := snap.Read(waitingPath(prefix, line.Digest))
	renewed := line
	for text := range strings.Lines(string(data)) {
		var r renewal
		if json.Unmarshal([]byte(text), &r) != nil || r.NowDigest.IsZero() {
			continue
		}
		if cmp.Or(line.Op, r.Op) == r.Op && cmp.Or(line.Gate, r.Gate) == r.Gate && cmp.Or(line.Sources, r.Sources) == r.Sources {
			renewed.Digest = r.NowDigest
			renewed.Sources = r.NowSources
		}
	}
	return renewed, err
}
