package guards

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// WaitingPlan says which stored document and sources a gate has waited with, so that it can
// be approved without the run's files. It is not a line of the gate's own file, because a new
// line there voids earlier approvals.
type WaitingPlan struct {
	Op       string        `json:"op"`
	Gate     string        `json:"gate"`
	Env      string        `json:"env"`
	Sources  string        `json:"sources"`
	Document digest.Digest `json:"document"` // differs from the gate's digest at a round or a wave
	// Unmet describes the owners and waivers that the last run found missing, which approvals alone do not show.
	Unmet string `json:"unmet,omitempty"`
}

func waitingPath(prefix string, d digest.Digest) string {
	return prefix + "_waiting/" + d.Hex()[:2] + "/" + d.Hex() + ".jsonl"
}

// WaitingPlans returns the plans with q's digest that have waited at q's gate. The last is the current one.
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

// waitingFiles returns the ledger files that store plan as waiting at a gate, or none if it is already stored as the
// gate's current plan. plan may be nil.
func waitingFiles(snap *ledger.Snapshot, prefix string, q gate.Query, v gate.Verdict, plan *gate.Plan) ([]ledger.File, error) {
	if plan == nil || len(plan.Sources) == 0 {
		return nil, nil
	}
	known, err := WaitingPlans(snap, prefix, q)
	if err != nil {
		return nil, err
	}
	unmet := gate.WhyMissing(v.Missing).Message
	if len(known) == 0 {
		alreadyApproved := unmet == "" && v.ByDigest.Satisfied && plan.Has(v.Basis.Sources)
		if alreadyApproved {
			return nil, nil
		}
	} else if current := known[len(known)-1]; current.Sources == plan.Hash() && current.Unmet == unmet {
		return nil, nil
	}
	files, hash, err := ApprovalFiles(prefix, plan.Doc, ShownOf(plan.Side))
	if err != nil {
		return nil, err
	}
	line, err := json.Marshal(WaitingPlan{Op: q.Op, Gate: q.Gate, Env: q.Env, Sources: hash, Document: plan.Doc.Digest, Unmet: unmet})
	return slices.Concat(files, []ledger.File{{Path: waitingPath(prefix, q.Digest), Content: line, Append: true}}), err
}

// document returns the plan's stored document, or nil if it is missing or does not belong to the gate's digest.
func (p WaitingPlan) document(snap *ledger.Snapshot, prefix string, bound digest.Digest) (*changeset.Document, error) {
	side, err := ApprovedSide(snap, prefix, p.Document, "")
	if err != nil || side.Doc == nil || !BindsDocument(side.Doc, bound) {
		return nil, err
	}
	return side.Doc, nil
}

// has reports whether hash is the plan's source hash, in any version of that hash.
func (p WaitingPlan) has(snap *ledger.Snapshot, prefix, hash string) bool {
	if hash == p.Sources {
		return true
	}
	shown, _ := readEvidence(snap, prefix, p.Sources) // unreadable evidence has no other hash
	return shown.Side(nil).Has(hash)
}

// WaitingFor returns the waiting plan that an approval refers to, if the approver has no report file. It refuses a
// source hash that is not the current plan's, and a missing hash if several plans with that digest have waited.
func WaitingFor(snap *ledger.Snapshot, prefix string, a gate.Approval) (doc *changeset.Document, sources string, err error) {
	plans, err := WaitingPlans(snap, prefix, gate.Query{Op: a.Op, Gate: a.Gate, Env: a.Env, Digest: a.Digest})
	if err != nil || len(plans) == 0 {
		return nil, a.Sources, err
	}
	plan := plans[len(plans)-1]
	if i := slices.IndexFunc(plans, func(p WaitingPlan) bool { return p.Sources == a.Sources }); i >= 0 && !project.OfChange(a.Op) {
		plan = plans[i] // several commits can wait at a deployment's gate, so not only the last counts
	}
	switch {
	case a.Sources != "" && !plan.has(snap, prefix, a.Sources):
		return nil, "", repository.Refusef("the plan at %s %s has this digest but other sources", a.Op, a.Gate)
	case a.Sources == "" && slices.ContainsFunc(plans, func(p WaitingPlan) bool { return !plan.has(snap, prefix, p.Sources) }):
		return nil, "", repository.Refusef("plans with this digest and different sources have waited at %s %s, so the approval needs --sources", a.Op, a.Gate)
	}
	doc, err = plan.document(snap, prefix, a.Digest)
	return doc, cmp.Or(a.Sources, plan.Sources), err
}

// WaitingGate is a gate's pending record, and the line that approves its current plan.
type WaitingGate struct {
	Pending gate.Record
	Line    report.Line
	Unmet   string
}

// WaitingGates returns the gates in an op's records whose current plan is not approved. If now is zero, it includes the
// gates whose pending record has expired.
func WaitingGates(snap *ledger.Snapshot, prefix string, lines []gate.Record, now time.Time) ([]WaitingGate, error) {
	var out []WaitingGate
	for _, r := range gate.Waiting(slices.DeleteFunc(slices.Clone(lines), gate.Record.IsResolution), now) {
		line := report.Line{Op: r.Op, Gate: r.Gate, Digest: r.PlanDigest, Env: r.Environment, Sign: r.Signed}
		if !project.OfChange(r.Op) {
			line.Project = project.ProjectOfPrefix(prefix)
		}
		plan, err := CurrentPlan(snap, prefix, r)
		if err != nil {
			return nil, err
		}
		line.Sources = plan.Sources
		ofPlan := slices.DeleteFunc(slices.Clone(lines), func(l gate.Record) bool {
			if l.Gate != r.Gate {
				return true
			}
			return l.Sources != "" && plan.Sources != "" && !plan.has(snap, prefix, l.Sources)
		})
		if plan.Unmet != "" || slices.ContainsFunc(gate.Waiting(ofPlan, now), func(w gate.Record) bool { return w.Environment == r.Environment }) {
			out = append(out, WaitingGate{Pending: r, Line: line, Unmet: plan.Unmet})
		}
	}
	return out, nil
}

// CurrentPlan returns the plan that last waited under a pending record, or the zero value.
func CurrentPlan(snap *ledger.Snapshot, prefix string, pending gate.Record) (WaitingPlan, error) {
	if pending.PlanDigest.IsZero() {
		return WaitingPlan{}, nil
	}
	plans, err := WaitingPlans(snap, prefix, gate.Query{Op: pending.Op, Gate: pending.Gate, Env: pending.Environment, Digest: pending.PlanDigest})
	if len(plans) == 0 {
		return WaitingPlan{}, err
	}
	return plans[len(plans)-1], err
}

// CurrentLine returns the `chant approve` command for the gate of an op that waited last in an environment, or the zero
// value if none waits.
func CurrentLine(snap *ledger.Snapshot, prefix, op, env string) (report.Line, error) {
	lines, err := GateLines(snap, prefix, op)
	if err != nil {
		return report.Line{}, err
	}
	gates, err := WaitingGates(snap, prefix, lines, time.Time{})
	for _, g := range slices.Backward(gates) {
		if g.Pending.Environment == env {
			return g.Line, nil
		}
	}
	return report.Line{}, err
}

// BindsDocument reports whether an approval of digest d refers to doc: d is the document's digest, the digest of its set
// of members, which a wave's gate uses, or the plan digest of its only member.
func BindsDocument(doc *changeset.Document, d digest.Digest) bool {
	if len(doc.Members) == 1 && doc.Members[0].PlanDigest != nil && digest.Same(*doc.Members[0].PlanDigest, d) {
		return true
	}
	set, err := changeset.SetDigest(doc.Members)
	if digest.Same(doc.Digest, d) {
		return true
	}
	return err == nil && digest.Same(set, d)
}
