package gating

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// GateAnswer is the state of a deployment's gate.
type GateAnswer struct {
	Op         string        `json:"op"`
	Gate       string        `json:"gate"`
	Env        string        `json:"env"`
	Member     string        `json:"member,omitempty"`
	Digest     digest.Digest `json:"digest"`
	Sources    string        `json:"sources,omitempty"` // hash of the plan's sources and evidence
	Approved   bool          `json:"approved"`
	ApprovedBy []string      `json:"approvedBy,omitempty"`
	// Other is another digest that is approved at the gate.
	Other     string    `json:"otherApproved,omitempty"`
	Reason    string    `json:"reason,omitempty"`
	Code      gate.Code `json:"reasonCode,omitempty"` // why the gate is closed
	ExpiresAt string    `json:"expiresAt,omitempty"`
	Warning   string    `json:"warning,omitempty"` // of the ledger
	// Shut reports that no approval can open the gate.
	Shut bool `json:"-"`
	// SignFlags is not empty if the gate requires signatures.
	SignFlags string `json:"-"`

	earlier         digest.Digest // the document approved, where it is another one
	approvedSources string        // of the approval that opened the gate
	revokedBy       string
}

// Question is one gate, checked for one digest.
type Question struct {
	Site        *repository.Site
	Member      string // of the workspace
	Query       gate.Query
	Approvers   *repository.Approvers
	Timeout     time.Duration
	Description string
	// Plan is nil if the digest alone decides.
	Plan *gate.Plan
	// Attempted reports that an apply of this commit has started before, and did not finish.
	Attempted bool
}

// About names the plan that the digest is of. An approval then has to match its sources.
func (q Question) About(plan cover.Side, nothing map[string]bool) Question {
	q.Plan = &gate.Plan{Side: plan, Nothing: nothing}
	return q
}

// AtStep takes the timeout and the description from a gate step.
func (q Question) AtStep(g *project.GateStep) Question {
	q.Timeout, q.Description = g.Timeout, g.Description
	return q
}

func (q Question) unanswered() GateAnswer {
	a := GateAnswer{Op: q.Query.Op, Gate: q.Query.Gate, Env: q.Query.Env, Member: q.Member, Digest: q.Query.Digest, SignFlags: SignFlags(q.Query.Rule)}
	if q.Plan != nil {
		a.Sources = q.Plan.Hash()
	}
	return a
}

// SignFlags returns the flag that an approval needs under a rule.
func SignFlags(rule project.ApprovalRule) string {
	if !rule.Signed() {
		return ""
	}
	return report.SignFlags("")
}

// PullSignFlags is SignFlags for the gate of a pull request.
func PullSignFlags(p Policy) string { return SignFlags(p.Rule(project.OpPull(1, ""), p.Env.Gate)) }

// Outcome is a verdict on the current ledger.
type Outcome struct {
	gate.Verdict

	Pending *gate.Record // the record that a closed gate waits under, if any
	Warning string       // from writing the ledger
	// Difference is a sentence, with a leading space, on how the plan differs from the approved one.
	Difference string
}

// DecideOrWait decides the gate on the remote's ledger. If it is closed, it records that it waits.
func (q Question) DecideOrWait(ctx context.Context) (Outcome, error) {
	outcomes, err := DecideAllOrWait(ctx, []Question{q})
	if err != nil {
		return Outcome{}, err
	}
	return outcomes[0], nil
}

// DecideAllOrWait is DecideOrWait for different gates of one repository, with one push.
func DecideAllOrWait(ctx context.Context, questions []Question) ([]Outcome, error) {
	outcomes := make([]Outcome, len(questions))
	written, err := questions[0].Site.Ledger.Update(ctx, "Pending gate record", func(snap *ledger.Snapshot) (all []ledger.File, _ error) {
		for i, q := range questions {
			files, err := q.decide(ctx, snap, &outcomes[i])
			if err != nil {
				return nil, err
			}
			all = append(all, files...)
		}
		return all, nil
	})
	outcomes[0].Warning = written.Warning
	return outcomes, err
}

// Offer stores the plans of gates of one repository, so that they can be approved, without asking for that.
func Offer(ctx context.Context, questions []Question) error {
	if len(questions) == 0 {
		return nil
	}
	return repository.Pushed(questions[0].Site.Ledger.Update(ctx, "Offered plans", func(snap *ledger.Snapshot) (all []ledger.File, _ error) {
		for _, q := range questions {
			files, err := waitingFiles(snap, project.LedgerPrefix(q.Member), q.Query, gate.Verdict{}, q.Plan)
			if err != nil {
				return nil, err
			}
			all = append(all, files...)
		}
		return all, nil
	}))
}

// decide sets out, and returns the files that record a wait.
func (q Question) decide(ctx context.Context, snap *ledger.Snapshot, out *Outcome) ([]ledger.File, error) {
	prefix := project.LedgerPrefix(q.Member)
	facts, err := ReadFacts(ctx, snap, prefix, q.Query, q.Approvers, gate.Facts{Plan: q.Plan})
	if err != nil {
		return nil, err
	}
	v := gate.Decide(q.Query, facts)
	*out = Outcome{Verdict: v, Pending: v.ByDigest.Standing}
	if v.Code == gate.CodeOtherDigest && q.Plan != nil {
		out.Difference = explainMismatch(snap, prefix, v, *q.Plan)
	}
	files, err := waitingFiles(snap, prefix, q.Query, v, q.Plan)
	if err != nil || !v.ByDigest.NeedsPending {
		return files, err
	}
	out.Pending = new(gate.NewPending(q.Query, facts.Lines, cmp.Or(q.Timeout, gate.DefaultTimeout), q.Description))
	return append(files, ledger.File{Path: gate.Path(prefix, q.Query.Op), Content: out.Pending.Line(), Append: true}), nil
}

// Ask is DecideOrWait with the result that deployments print.
func (q Question) Ask(ctx context.Context) (GateAnswer, error) {
	a := q.unanswered()
	out, err := q.DecideOrWait(ctx)
	a.Approved, a.ApprovedBy, a.Warning = out.Open, out.ApprovedBy(), out.Warning
	if out.Open {
		a.approvedSources = out.Basis.Sources
	}
	if err != nil || out.Open {
		return a, err
	}
	a.Code, a.Shut = out.Code, out.Code == gate.CodeUnenforced
	if _, a.Reason = report.WhyClosed(out.Verdict); out.Difference != "" {
		a.Reason += "." + out.Difference
	}
	if out.Code == gate.CodeOtherDigest {
		a.Other = out.Basis.PlanDigest.String()
	}
	if out.Code == gate.CodeRevoked && len(out.Names) > 0 {
		a.revokedBy = out.Names[0]
	}
	if out.Pending != nil {
		a.ExpiresAt = out.Pending.ExpiresAt
	}
	return a, nil
}

// AskFor is Ask, but also accepts an approval of an earlier plan that covers the members. What
// an earlier attempt applied is missing from the new plan, which changes its digest.
func (q Question) AskFor(ctx context.Context, members []string) (GateAnswer, error) {
	if answer, err := q.askEarlier(ctx, members); err != nil || answer.Approved {
		return answer, err
	}
	return q.Ask(ctx)
}

func (q Question) askEarlier(ctx context.Context, members []string) (GateAnswer, error) {
	answer, prefix := q.unanswered(), project.LedgerPrefix(q.Member)
	snap, err := q.Site.Ledger.Snapshot(ctx)
	if err != nil {
		return answer, err
	}
	facts, err := ReadFacts(ctx, snap, prefix, q.Query, q.Approvers, gate.Facts{})
	if err != nil {
		return answer, err
	}
	v := gate.Decide(q.Query, facts)
	if v.Open || v.Basis == nil {
		return answer, nil
	}
	earlier := v.Basis.PlanDigest
	q.Query.Digest = earlier
	if v = gate.Decide(q.Query, facts); !v.Open {
		return answer, nil
	}
	side, err := SideUnder(q.Query.Rule, snap, prefix, *v.Basis)
	if err != nil || side.Doc == nil {
		return answer, err
	}
	side.Attempted = q.Attempted
	for _, m := range members {
		if ok, _ := cover.PlanCoveredBy(side, q.Plan.Side, m); !ok {
			return answer, nil
		}
	}
	answer.Approved, answer.ApprovedBy, answer.earlier, answer.approvedSources = true, v.ApprovedBy(), earlier, v.Basis.Sources
	answer.Reason = fmt.Sprintf("covered by the approval of %s", earlier)
	return answer, nil
}

// ApprovedSources returns the hash of the sources whose approval opened a gate.
func ApprovedSources(a GateAnswer) string { return a.approvedSources }

// RevokedBy returns who revoked the approval of a closed gate, or "".
func RevokedBy(a GateAnswer) string { return a.revokedBy }

// ApprovedDigest is the digest whose approval opened the gate.
func (a GateAnswer) ApprovedDigest() digest.Digest {
	if a.earlier.IsZero() {
		return a.Digest
	}
	return a.earlier
}
