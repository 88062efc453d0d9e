package guards

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Question asks whether one gate is open for the plan with one digest.
type Question struct {
	Client      *repository.Client
	Project     string
	Query       gate.Query
	Approvers   *repository.Approvers
	Timeout     time.Duration
	Description string
	// Plan is the plan at the gate. It is nil if the digest alone decides.
	Plan *gate.Plan
	// Attempted reports that an apply of this commit has started before, and did not finish.
	Attempted bool
	// Members, if set, lets the approval of an earlier plan open the gate if it covers these members. A retry needs this:
	// its plan lacks what was already applied, and so has another digest.
	Members []string
	// Optional only stores the plan, so that it can be approved. Nobody is asked to, and nothing is decided.
	Optional bool

	// review and unknownAuthors are set only for questions that ManualGates builds.
	review         *gate.ReviewRule
	unknownAuthors string
}

// About returns the question with the plan whose digest it asks about. An approval must then match the plan's sources too.
// The nothing map is true for members that have nothing to apply.
func (q Question) About(plan cover.Side, nothing map[string]bool) Question {
	q.Plan = &gate.Plan{Side: plan, Nothing: nothing}
	return q
}

// AtStep takes the timeout and the description from a gate step.
func (q Question) AtStep(g *project.GateStep) Question {
	q.Timeout = g.Timeout
	q.Description = g.Description
	return q
}

// SignFlags returns the flag for `chant approve` if the gate requires signatures, and otherwise "".
func SignFlags(rule project.ApprovalRule) string {
	if !rule.Signed() {
		return ""
	}
	return report.SignFlags("")
}

// PullSignFlags is SignFlags for the gate of a pull request.
func PullSignFlags(p Policy) string { return SignFlags(p.Rule(project.OpPull(1, ""), p.Env.Gate)) }

// Outcome is the answer to a [Question], from the ledger as it is now.
type Outcome struct {
	gate.Verdict

	Pending *gate.Record // the ledger record that says the closed gate waits, if any
	Warning string       // from writing the ledger
	// Difference is a sentence, with a leading space, on how the plan differs from the approved one.
	Difference string
	// Earlier is the digest of the approved plan, if the approval of an earlier plan opened the gate. See Question.Members
	// and beforeRefresh.
	Earlier digest.Digest
}

// AskGate decides several gates of one repository on the remote ledger. In one push, it records that the closed ones
// are waiting.
func AskGate(ctx context.Context, questions ...Question) ([]Outcome, error) {
	outcomes := make([]Outcome, len(questions))
	var undecided []int
	for i, q := range questions {
		out, err := q.coveredByEarlier(ctx)
		if err != nil {
			return nil, err
		}
		outcomes[i] = out
		if !out.Open {
			undecided = append(undecided, i)
		}
	}
	if len(undecided) == 0 {
		return outcomes, nil
	}
	decideAll := func(snap *ledger.Snapshot) (all []ledger.File, _ error) {
		for _, i := range undecided {
			files, err := questions[i].decide(ctx, snap, &outcomes[i])
			if err != nil {
				return nil, err
			}
			all = append(all, files...)
		}
		return all, nil
	}
	client := questions[0].Client
	if slices.ContainsFunc(questions, func(q Question) bool { return q.Optional }) { // approving needs the stored plan
		return outcomes, repository.Pushed(client.Ledger.Update(ctx, "Offered plans", decideAll))
	}
	written, err := client.Ledger.Update(ctx, "Pending gate record", decideAll)
	outcomes[0].Warning = written.Warning
	return outcomes, err
}

// decide stores the gate's outcome in out. It returns the ledger files to write, which record that the plan is waiting.
func (q Question) decide(ctx context.Context, snap *ledger.Snapshot, out *Outcome) ([]ledger.File, error) {
	prefix := project.LedgerPrefix(q.Project)
	if q.Optional {
		return waitingFiles(snap, prefix, q.Query, gate.Verdict{}, q.Plan)
	}
	if q.unknownAuthors != "" {
		out.Reason = gate.Reason{Code: gate.CodeUnenforced, Message: q.unknownAuthors}
		return nil, nil
	}
	facts, err := ReadFacts(ctx, snap, prefix, q.Query, q.Approvers, gate.Facts{Plan: q.Plan})
	if err != nil {
		return nil, err
	}
	v := gate.Decide(q.Query, facts)
	if !v.Open {
		*out, err = q.beforeHiding(ctx, snap)
		if err == nil && !out.Open {
			*out, err = q.beforeRefresh(ctx, snap, v)
		}
		if err != nil || out.Open {
			return nil, err
		}
	}
	*out = Outcome{Verdict: v, Pending: v.ByDigest.Standing}
	if v.Code == gate.CodeOtherDigest && q.Plan != nil {
		out.Difference = explainMismatch(snap, prefix, v, *q.Plan)
	}
	files, err := waitingFiles(snap, prefix, q.Query, v, q.Plan)
	if err == nil && !v.Open && q.review != nil {
		files, err = q.appendAuthors(files, snap, prefix)
	}
	if err != nil || !v.ByDigest.NeedsPending {
		return files, err
	}
	out.Pending = new(gate.NewPending(q.Query, facts.Lines, cmp.Or(q.Timeout, gate.DefaultTimeout), q.Description))
	return append(files, ledger.File{Path: gate.Path(prefix, q.Query.Op), Content: out.Pending.Line(), Append: true}), nil
}

// coveredByEarlier returns an open outcome if the approval of another plan covers q.Members.
func (q Question) coveredByEarlier(ctx context.Context) (closed Outcome, _ error) {
	if len(q.Members) == 0 {
		return closed, nil
	}
	prefix := project.LedgerPrefix(q.Project)
	snap, err := q.Client.Ledger.Snapshot(ctx)
	if err != nil {
		return closed, err
	}
	facts, err := ReadFacts(ctx, snap, prefix, q.Query, q.Approvers, gate.Facts{})
	if err != nil {
		return closed, err
	}
	v := gate.Decide(q.Query, facts)
	if v.Open || v.Basis == nil {
		return closed, nil
	}
	earlier := v.Basis.PlanDigest
	q.Query.Digest = earlier
	if v = gate.Decide(q.Query, facts); !v.Open {
		return closed, nil
	}
	side, err := SideUnder(q.Query.Rule, snap, prefix, *v.Basis)
	if err != nil || side.Doc == nil {
		return closed, err
	}
	side.Attempted = q.Attempted
	for _, m := range q.Members {
		if ok, _ := cover.PlanCoveredBy(side, q.Plan.Side, m); !ok {
			return closed, nil
		}
	}
	return Outcome{Verdict: v, Earlier: earlier}, nil
}
