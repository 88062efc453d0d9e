package usecase

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
)

// waitingPlan says which stored document and sources a gate has waited with, so that it can
// be approved without the run's files. It is not a line of the gate's own file, because a new
// line there voids earlier approvals.
type waitingPlan struct {
	Op       string        `json:"op"`
	Gate     string        `json:"gate"`
	Env      string        `json:"env"`
	Sources  string        `json:"sources"`
	Document digest.Digest `json:"document"` // at a round or a wave, not the gate's digest
}

func waitingPath(prefix string, d digest.Digest) string {
	return prefix + "_waiting/" + d.Hex()[:2] + "/" + d.Hex() + ".jsonl"
}

// waitingPlans returns the plans with q's digest that have waited at q's gate.
func waitingPlans(snap *ledger.Snapshot, prefix string, q gate.Query) ([]waitingPlan, error) {
	plans, err := allWaitingPlans(snap, prefix, q.Digest)
	return slices.DeleteFunc(plans, func(p waitingPlan) bool { return p.Op != q.Op || p.Gate != q.Gate || p.Env != q.Env }), err
}

func allWaitingPlans(snap *ledger.Snapshot, prefix string, d digest.Digest) ([]waitingPlan, error) {
	data, _, err := snap.Read(waitingPath(prefix, d))
	var plans []waitingPlan
	for line := range strings.Lines(string(data)) {
		var p waitingPlan
		if json.Unmarshal([]byte(line), &p) == nil && !p.Document.IsZero() {
			plans = append(plans, p)
		}
	}
	return plans, err
}

// waitingFiles returns what the ledger lacks of a plan that d does not let apply. plan is nil
// at a gate that binds none.
func waitingFiles(snap *ledger.Snapshot, prefix string, q gate.Query, d gate.Decision, plan *cover.Side) ([]ledger.File, error) {
	if plan == nil || len(plan.Sources) == 0 {
		return nil, nil
	}
	hash := cover.SourcesHash(plan.Sources)
	known, err := waitingPlans(snap, prefix, q)
	if err != nil || d.Satisfied && d.Record.Sources == hash || slices.ContainsFunc(known, func(p waitingPlan) bool { return p.Sources == hash }) {
		return nil, err
	}
	files, _, err := ApprovalFiles(prefix, plan.Doc, Shown{Sources: plan.Sources, Code: plan.Code})
	if err != nil {
		return nil, err
	}
	line, err := json.Marshal(waitingPlan{Op: q.Op, Gate: q.Gate, Env: q.Env, Sources: hash, Document: plan.Doc.Digest})
	return append(files, ledger.File{Path: waitingPath(prefix, q.Digest), Content: line, Append: true}), err
}

// document returns nil if the ledger has no document that the gate's digest binds.
func (p waitingPlan) document(snap *ledger.Snapshot, prefix string, bound digest.Digest) (*changeset.Document, error) {
	side, err := approvedSide(snap, prefix, p.Document, "")
	if err != nil || side.Doc == nil || !bindsDocument(side.Doc, bound) {
		return nil, err
	}
	return side.Doc, nil
}

// waitingFor returns the document and sources that an approval without a report is for.
func waitingFor(snap *ledger.Snapshot, prefix string, a gate.Approval) (doc *changeset.Document, sources string, err error) {
	plans, err := waitingPlans(snap, prefix, gate.Query{Op: a.Op, Gate: a.Gate, Env: a.Env, Digest: a.Digest})
	switch {
	case err != nil || len(plans) == 0:
		return nil, "", err
	case len(plans) > 1:
		return nil, "", Refusef("%d plans with this digest and different sources have waited at %s %s; name the report directory of the one you reviewed with --from", len(plans), a.Op, a.Gate)
	}
	doc, err = plans[0].document(snap, prefix, a.Digest)
	return doc, plans[0].Sources, err
}
