package gating

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
)

// WaitingPlan says which stored document and sources a gate has waited with, so that it can
// be approved without the run's files. It is not a line of the gate's own file, because a new
// line there voids earlier approvals.
type WaitingPlan struct {
	Op       string        `json:"op"`
	Gate     string        `json:"gate"`
	Env      string        `json:"env"`
	Sources  string        `json:"sources"`
	Document digest.Digest `json:"document"` // at a round or a wave, not the gate's digest
}

func waitingPath(prefix string, d digest.Digest) string {
	return prefix + "_waiting/" + d.Hex()[:2] + "/" + d.Hex() + ".jsonl"
}

// WaitingPlans returns the plans with q's digest that have waited at q's gate.
func WaitingPlans(snap *ledger.Snapshot, prefix string, q gate.Query) ([]WaitingPlan, error) {
	plans, err := AllWaitingPlans(snap, prefix, q.Digest)
	return slices.DeleteFunc(plans, func(p WaitingPlan) bool { return p.Op != q.Op || p.Gate != q.Gate || p.Env != q.Env }), err
}

// AllWaitingPlans returns the plans with a digest that have waited at any gate.
func AllWaitingPlans(snap *ledger.Snapshot, prefix string, d digest.Digest) ([]WaitingPlan, error) {
	data, _, err := snap.Read(waitingPath(prefix, d))
	var plans []WaitingPlan
	for line := range strings.Lines(string(data)) {
		var p WaitingPlan
		if json.Unmarshal([]byte(line), &p) == nil && !p.Document.IsZero() {
			plans = append(plans, p)
		}
	}
	return plans, err
}

// waitingFiles returns the files that store a waiting plan, unless the ledger has them. plan may be nil.
func waitingFiles(snap *ledger.Snapshot, prefix string, q gate.Query, v gate.Verdict, plan *gate.Plan) ([]ledger.File, error) {
	if plan == nil || len(plan.Sources) == 0 {
		return nil, nil
	}
	known, err := WaitingPlans(snap, prefix, q)
	if err != nil || v.ByDigest.Satisfied && plan.Has(v.Basis.Sources) || slices.ContainsFunc(known, func(p WaitingPlan) bool { return plan.Has(p.Sources) }) {
		return nil, err
	}
	files, hash, err := ApprovalFiles(prefix, plan.Doc, ShownOf(plan.Side))
	if err != nil {
		return nil, err
	}
	line, err := json.Marshal(WaitingPlan{Op: q.Op, Gate: q.Gate, Env: q.Env, Sources: hash, Document: plan.Doc.Digest})
	return append(files, ledger.File{Path: waitingPath(prefix, q.Digest), Content: line, Append: true}), err
}

// document returns nil if the ledger has no document that the gate's digest binds.
func (p WaitingPlan) document(snap *ledger.Snapshot, prefix string, bound digest.Digest) (*changeset.Document, error) {
	side, err := ApprovedSide(snap, prefix, p.Document, "")
	if err != nil || side.Doc == nil || !BindsDocument(side.Doc, bound) {
		return nil, err
	}
	return side.Doc, nil
}

// WaitingFor returns the document and sources that an approval without a report is for.
func WaitingFor(snap *ledger.Snapshot, prefix string, a gate.Approval) (doc *changeset.Document, sources string, err error) {
	plans, err := WaitingPlans(snap, prefix, gate.Query{Op: a.Op, Gate: a.Gate, Env: a.Env, Digest: a.Digest})
	switch {
	case err != nil || len(plans) == 0:
		return nil, "", err
	case len(plans) > 1:
		return nil, "", failure.Refusef("%d plans with this digest and different sources have waited at %s %s; name the report directory of the one you reviewed with --from", len(plans), a.Op, a.Gate)
	}
	doc, err = plans[0].document(snap, prefix, a.Digest)
	return doc, plans[0].Sources, err
}

// BindsDocument reports whether d is the document's digest, its set digest as at a wave's gate, or the
// plan digest of its only member.
func BindsDocument(doc *changeset.Document, d digest.Digest) bool {
	if len(doc.Members) == 1 && doc.Members[0].PlanDigest != nil && digest.Same(*doc.Members[0].PlanDigest, d) {
		return true
	}
	set, err := changeset.SetDigest(doc.Members)
	return digest.Same(doc.Digest, d) || err == nil && digest.Same(set, d)
}
