package applying

import (
	"cmp"
	"context"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// asker decides whether the gates of an apply have enough valid approvals.
type asker struct {
	*stage.Stage

	client *repository.Client
	apply  *Apply
}

// request is a gate whose approvals are to be checked.
type request struct {
	GatedPlan

	// description tells approvers on the ledger what waits. A gate step declares its own.
	description string
	// step is a component's gate step, and members are those that it guards.
	step    stepref.Ref
	members []string
}

// answer is a request with the result of that check.
type answer struct {
	request

	question guards.Question
	outcome  guards.Outcome
}

// ask checks the approvals at some gates, and stores the answers in the apply. It records on the ledger that a closed
// gate waits, so that a user can approve it. Every gate of an apply or a release is asked here.
func (k asker) ask(ctx context.Context, requests ...request) ([]answer, error) {
	if len(requests) == 0 {
		return nil, nil
	}
	approvals := k.approvals()
	var questions []guards.Question
	for _, r := range requests {
		q, err := k.question(ctx, approvals, r)
		if err != nil {
			return nil, err
		}
		questions = append(questions, q)
	}
	outcomes, err := guards.AskGate(ctx, questions...)
	if err != nil {
		return nil, err
	}
	answers := make([]answer, len(requests))
	for i, r := range requests {
		outcomes[i].Verdict = withVotes(k.apply, outcomes[i].Verdict, r.GatedPlan, k.apply.quorum.Votes)
		answers[i] = answerOf(r, questions[i], outcomes[i])
		store(k.apply, answers[i])
	}
	return answers, nil
}

// opens asks one gate, and reports whether it has enough valid approvals.
func (k asker) opens(ctx context.Context, r request) (bool, error) {
	answers, err := k.ask(ctx, r)
	return err == nil && answers[0].State == applygates.Open, err
}

func (k asker) question(ctx context.Context, approvals history.Approvals, r request) (guards.Question, error) {
	a := k.apply
	switch {
	case r.Kind == applygates.Hotfix:
		query := gate.Query{Op: r.Op, Gate: r.Name, Env: a.Policy.Env.Name, Digest: r.Digest}
		return guards.Question{Client: k.client, Project: a.Project, Query: query, Plan: gatePlan(r.Plan), Optional: true}, nil
	case r.Kind == applygates.Owners:
		release, err := history.AfterRevocations(ctx, a.Release.gates)
		return release.Owners(r.Component, a.Commit, r.Plan.Side()), err
	case r.Kind == applygates.Component && len(r.members) == 0: // a component of a release that has nothing but gates
		release, err := history.AfterRevocations(ctx, a.Release.gates)
		if err != nil {
			return guards.Question{}, err
		}
		return release.Composition(r.step.Component, r.step.Step().Gate, a.Release.Sources[r.Component])
	}
	q, err := approvals.Question(ctx, r.Gate, r.Plan.Document)
	q.Plan = gatePlan(r.Plan)
	q.Description = r.description
	if r.Kind == applygates.Component {
		q = q.AtStep(r.step.Step().Gate)
		q.Members = r.members
		q.Attempted = a.attempted()
	}
	return q, err
}

func answerOf(r request, q guards.Question, out guards.Outcome) answer {
	g := answer{request: r, question: q, outcome: out}
	g.Name = q.Query.Gate
	g.Digest = q.Query.Digest
	switch {
	case q.Optional:
		g.State = applygates.Offered
	case out.Open:
		g.State = applygates.Open
		g.Approval = applygates.Approval{Digest: cmp.Or(out.Earlier, g.Digest), Sources: out.Basis.Sources, By: out.ApprovedBy()}
	default:
		g.State = applygates.Closed
		g.Code = out.Code
		g.Missing = out.Missing
		g.Reason = applygates.Explain(g.Kind, g.closure())
	}
	return g
}

func (g answer) closure() applygates.Closure {
	return applygates.Closure{Verdict: g.outcome.Verdict, Difference: g.outcome.Difference, Line: g.line(g.question.Query.Rule)}
}

// approvals returns a reader of the approvals that may authorise the apply.
func (k asker) approvals() history.Approvals {
	a := k.apply
	r := history.Approvals{Stage: k.Stage, Client: k.client, Policy: a.Policy, Scope: a.Scope()}
	if a.Release != nil {
		r.Release = &a.Release.gates
	}
	r.Unstored = func(d digest.Digest) *gate.Plan {
		for _, g := range a.Gates.OfKind(applygates.Root) {
			if digest.Same(g.Digest, d) {
				return gatePlan(g.Part.Set)
			}
		}
		if set := a.HotfixWith(d); set != nil {
			return gatePlan(set)
		}
		return nil
	}
	return r
}

// title names the apply in a gate's description.
func (a *Apply) title() string {
	if a.Release != nil {
		return "the release of " + project.Short(a.Commit)
	}
	if r := a.Correction.repair(); r != nil {
		return "the repair that " + r.By + " asked for"
	}
	if a.Correction != nil {
		return "the drift correction of " + project.Short(a.Commit)
	}
	return "green commit " + project.Short(a.Commit)
}
