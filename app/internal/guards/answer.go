package guards

import (
	"cmp"
	"context"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// GateAnswer is the state of a deployment's gate.
type GateAnswer struct {
	Op         string        `json:"op"`
	Gate       string        `json:"gate"`
	Env        string        `json:"env"`
	Project    string        `json:"member,omitempty"`
	Digest     digest.Digest `json:"digest"`
	Sources    string        `json:"sources,omitempty"` // hash of the plan's sources and evidence
	Approved   bool          `json:"approved"`
	ApprovedBy []string      `json:"approvedBy,omitempty"`
	// Other is the digest of a different plan that has an approval at this gate.
	Other     string    `json:"otherApproved,omitempty"`
	Reason    string    `json:"reason,omitempty"`
	Code      gate.Code `json:"reasonCode,omitempty"` // why the gate is closed
	ExpiresAt string    `json:"expiresAt,omitempty"`
	Warning   string    `json:"warning,omitempty"` // from writing the ledger
	// Shut reports that no approval can open the gate.
	Shut bool `json:"-"`
	// SignFlags is not empty if the gate requires signatures.
	SignFlags string `json:"-"`

	revokedBy string
	passed    *record.DeployedGate
	plan      *cover.Side // nil if the gate has no plan
}

// WithPlan returns an answer with the plan at its gate.
func WithPlan(a GateAnswer, plan cover.Side) GateAnswer {
	a.plan = &plan
	return a
}

// Offer returns the `chant approve` command for a closed gate, with the highlights of its plan. from is the directory that
// has the plan's files, or "".
func Offer(a GateAnswer, from string) note.Offer {
	line := report.Line{Op: a.Op, Gate: a.Gate, Digest: a.Digest, Sources: a.Sources, Env: a.Env, Project: a.Project, From: from, Sign: a.SignFlags != ""}
	return note.NewOffer(line, AskedOf(*cmp.Or(a.plan, &cover.Side{})))
}

// Passed returns the record of a gate that an approval opened, or nil.
func Passed(a GateAnswer) *record.DeployedGate { return a.passed }

// RevokedBy returns who revoked the approval of a closed gate, or "".
func RevokedBy(a GateAnswer) string { return a.revokedBy }

// Answer calls [AskGate], and returns the result in the form that deployments print.
func (q Question) Answer(ctx context.Context) (GateAnswer, error) {
	outcomes, err := AskGate(ctx, q)
	if err != nil {
		return GateAnswer{}, err
	}
	return AnswerOf(q, outcomes[0]), nil
}

// AnswerOf converts the outcome of a question.
func AnswerOf(q Question, out Outcome) GateAnswer {
	a := GateAnswer{
		Op: q.Query.Op, Gate: q.Query.Gate, Env: q.Query.Env, Project: q.Project, Digest: q.Query.Digest, SignFlags: SignFlags(q.Query.Rule),
		Approved: out.Open, ApprovedBy: out.ApprovedBy(), Warning: out.Warning,
	}
	if q.Plan != nil {
		a.Sources = q.Plan.Hash()
		a = WithPlan(a, q.Plan.Side)
	}
	if out.Open {
		a.passed = q.passed(out)
		return a
	}
	a.Code = out.Code
	a.Shut = out.Code == gate.CodeUnenforced
	a.Reason = applygates.Explain(applygates.Other, applygates.Closure{Verdict: out.Verdict, Difference: out.Difference})
	if out.Code == gate.CodeOtherDigest {
		a.Other = out.Basis.PlanDigest.String()
	}
	if out.Code == gate.CodeRevoked && len(out.Names) > 0 {
		a.revokedBy = out.Names[0]
	}
	if out.Pending != nil {
		a.ExpiresAt = out.Pending.ExpiresAt
	}
	return a
}

func (q Question) passed(out Outcome) *record.DeployedGate {
	rule := cmp.Or(q.review, &gate.ReviewRule{})
	g := &record.DeployedGate{
		Gate: record.Gate{Op: q.Query.Op, Gate: q.Query.Gate, Digest: cmp.Or(out.Earlier, q.Query.Digest), Sources: out.Basis.Sources},
		At:   q.Query.Now.UTC(), ApprovedBy: out.ApprovedBy(), Authors: rule.Authors,
	}
	for _, m := range rule.Merges {
		g.Merges = append(g.Merges, record.DeployedMerge{Commit: m.Commit, Authors: lists.Without(m.Authors, m.Cleared), Changed: m.Members, Needs: m.Needs})
	}
	return g
}
