package gating

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// GateAnswer is how a gate of a deployment stands.
type GateAnswer struct {
	Op         string        `json:"op"`
	Gate       string        `json:"gate"`
	Env        string        `json:"env"`
	Member     string        `json:"member,omitempty"`
	Digest     digest.Digest `json:"digest"`
	Approved   bool          `json:"approved"`
	ApprovedBy []string      `json:"approvedBy,omitempty"`
	// Other is another digest that is approved at the gate.
	Other     string `json:"otherApproved,omitempty"`
	Reason    string `json:"reason,omitempty"` // why it is shut
	ExpiresAt string `json:"expiresAt,omitempty"`
	Warning   string `json:"warning,omitempty"` // of the ledger
	// Shut: no approval opens it, for the reason given.
	Shut bool `json:"-"`

	earlier digest.Digest // the document approved, where it is another one
}

// Question is one gate, checked for one digest.
type Question struct {
	Site        *repository.Site
	Member      string // of the workspace
	Query       gate.Query
	Approvers   *repository.Approvers
	Timeout     time.Duration
	Description string

	side    *cover.Side
	nothing map[string]bool
}

// About names the plan that the digest is of. An approval then has to match its sources.
func (q Question) About(plan cover.Side, nothing map[string]bool) Question {
	q.side, q.nothing = &plan, nothing
	return q
}

// AtStep takes the timeout and the description from a gate step.
func (q Question) AtStep(g *project.GateStep) Question {
	q.Timeout, q.Description = g.Timeout, g.Description
	return q
}

func (q Question) unanswered() GateAnswer {
	return GateAnswer{Op: q.Query.Op, Gate: q.Query.Gate, Env: q.Query.Env, Member: q.Member, Digest: q.Query.Digest}
}

// Ask evaluates the gate and, if it is closed, records on the ledger that it waits.
func (q Question) Ask(ctx context.Context) (GateAnswer, error) {
	answer, prefix := q.unanswered(), project.LedgerPrefix(q.Member)
	decision, waits, warning, err := DecideOrWait(ctx, q.Site, prefix, q.Query, q.side, q.Approvers, cmp.Or(q.Timeout, gate.DefaultTimeout), q.Description)
	if err != nil {
		return answer, err
	}
	if waits != nil {
		answer.ExpiresAt = waits.ExpiresAt
	}
	answer.Warning = warning
	answer.take(decision, q)
	if answer.Other != "" && q.side != nil {
		answer.Reason += "." + ExplainMismatch(ctx, q.Site, prefix, decision, q.side.Doc)
	}
	return answer, nil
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
	decision, _, err := Decide(ctx, snap, prefix, q.Query, q.Approvers)
	if err != nil || decision.Satisfied || decision.Mismatch == nil {
		return answer, err
	}
	earlier := decision.Mismatch.PlanDigest
	q.Query.Digest = earlier
	if decision, _, err = Decide(ctx, snap, prefix, q.Query, q.Approvers); err != nil || !decision.Satisfied {
		return answer, err
	}
	side, err := ApprovedSide(snap, prefix, earlier, decision.Record.Sources)
	if err != nil || side.Doc == nil {
		return answer, err
	}
	for _, m := range members {
		if ok, _ := cover.PlanCoveredBy(side, *q.side, m); !ok {
			return answer, nil
		}
	}
	answer.Approved, answer.ApprovedBy, answer.earlier = true, decision.ApprovedBy, earlier
	answer.Reason = fmt.Sprintf("covered by the approval of %s", earlier)
	return answer, nil
}

// ApprovedDigest is the digest whose approval opened the gate.
func (a GateAnswer) ApprovedDigest() digest.Digest {
	if a.earlier.IsZero() {
		return a.Digest
	}
	return a.earlier
}

// take says what a decision comes to.
func (a *GateAnswer) take(d gate.Decision, q Question) {
	switch {
	case d.Satisfied && q.uncovered(d.Record.Sources):
		a.Reason = "the approval does not say for which sources it was given, or it was given for others; approve again with --from and the directory this run wrote"
	case d.Satisfied:
		a.Approved, a.ApprovedBy, a.ExpiresAt = true, d.ApprovedBy, ""
	case len(d.Unenforced) > 0:
		a.Reason, a.Shut = report.NotEnforcedMessage(d.Unenforced), true
	case len(d.Refusals) > 0:
		a.Reason = report.NotAReviewerMessage(d.Refusals)
	case d.Mismatch != nil:
		a.Other = d.Mismatch.PlanDigest.String()
		a.Reason = fmt.Sprintf("the plan changed after it was approved: approved %s, planned now %s", d.Mismatch.PlanDigest, q.Query.Digest)
	default:
		a.Reason = "nobody approved it yet"
	}
}

// uncovered tells that an approval of the very digest does not say enough about the
// plan to apply it.
func (q Question) uncovered(sources string) bool {
	return q.side != nil && !cover.UnderApproval(*q.side, sources, q.nothing).Complete()
}
