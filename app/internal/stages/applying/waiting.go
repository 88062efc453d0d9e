package applying

import (
	"context"
	"iter"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Ask reports whether the approval of a gate's digest is still valid. It compares the
// sources that opened the gate, because set may be a later plan than the approved one.
func Ask(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply, g Opened, set *planning.PlanSet) (gate.Verdict, error) {
	q, err := questionAt(ctx, st, site, a, g, set.Document)
	if err != nil {
		return gate.Verdict{}, err
	}
	return gating.Decide(ctx, snap, a.Prefix, q.Query, q.Approvers, gate.Facts{Sources: g.Sources}, *gatePlan(set))
}

// CanResume reports whether a gate that the apply waits at is now open, or an overtaken one has a new
// approval. It must use the same question and plan as the apply, or the server would start applies
// that only wait again.
func CanResume(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply) (bool, error) {
	if a.Release == nil && a.Report.Green != nil {
		if n, err := a.records(snap).CountAtGates(a.scope()); err != nil || n != a.EarlierApprovals {
			return err == nil, err
		}
	}
	for at, p := range a.AllWaiting() {
		q, err := questionAt(ctx, st, site, a, at, p.Set.Document)
		if err != nil {
			return false, err
		}
		if v, err := gating.Decide(ctx, snap, a.Prefix, q.Query, q.Approvers, gate.Facts{Plan: gatePlan(p.Set)}); err != nil || v.Open {
			return v.Open, err
		}
	}
	return false, nil
}

// decideOrWait decides a gate for a set, and keeps the ledger's warning.
func (a *Apply) decideOrWait(ctx context.Context, q gating.Question, set *planning.PlanSet, description string) (gating.Outcome, error) {
	q.Plan, q.Description = gatePlan(set), description
	out, err := q.DecideOrWait(ctx)
	if out.Warning != "" {
		a.Warnings = append(a.Warnings, out.Warning)
	}
	return out, err
}

// approvedAt calls Ask and loads the approved plan. Its Doc is nil if the gate is closed or the plan is
// not stored.
func approvedAt(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply, g Opened, set *planning.PlanSet) (v gate.Verdict, approved cover.Side, err error) {
	if v, err = Ask(ctx, st, site, snap, a, g, set); err != nil || !v.Open {
		return v, approved, err
	}
	approved, err = gating.SideUnder(a.ruleAt(g), snap, a.Prefix, *v.Basis)
	approved.Attempted = a.attempted()
	return v, approved, err
}

// questionAt returns the query and the approvers for one of the apply's gates.
func questionAt(ctx context.Context, st *stage.Stage, site *repository.Site, a *Apply, at Opened, doc *changeset.Document) (gating.Question, error) {
	g := gates.Gate{Op: a.opOf(at), Name: at.Gate, Digest: at.Digest}
	for _, p := range a.ComponentGates {
		if p.Asked.Gate == at.Gate {
			g.Kind = gates.Component
			g.Unenforced = p.Unenforced
		}
	}
	return a.approvals(st, site).Question(ctx, g, doc)
}

// ruleAt returns the quorum and signature rule of one of the apply's gates.
func (a *Apply) ruleAt(g Opened) project.ApprovalRule {
	if a.Release != nil && a.Release.gates.Binds != nil {
		return a.Release.gates.Question(a.opOf(g), g.Gate, g.Digest, "").Query.Rule
	}
	return a.Policy.Rule(a.opOf(g), g.Gate)
}

// RuleAt returns the review rule of one of the apply's gates. See [history.ReviewRule].
func RuleAt(ctx context.Context, site *repository.Site, a *Apply, gateName string, doc *changeset.Document) (*gate.ReviewRule, error) {
	return history.ReviewRule(ctx, site, a.scope(), gateName, doc)
}

// Opens reports whether a decision's approval was given for the sources of a pass.
func (a *Apply) Opens(p *Pass, d gate.Decision) bool {
	if !d.Satisfied {
		return false
	}
	_, reason := gatePlan(p.Set).Check(*d.Record)
	return reason.Code == ""
}

// Waiting returns the first of AllWaiting. ok is false if no approval would resume the apply.
func (a *Apply) Waiting() (at Opened, p *Pass, ok bool) {
	for at, p := range a.AllWaiting() {
		return at, p, true
	}
	return at, nil, false
}

// AllWaiting yields each gate that the apply waits at, with the plans that it binds.
func (a *Apply) AllWaiting() iter.Seq2[Opened, *Pass] {
	return func(yield func(Opened, *Pass) bool) {
		if a.Report.Status == report.Refused && a.Report.Refusal != report.NotGreen && a.Set != nil && !a.Report.Digest.IsZero() {
			yield(Opened{Gate: a.Policy.Env.Gate, Digest: a.Report.Digest}, &a.Pass)
			return
		}
		for _, p := range slices.Concat([]*Pass{a.current()}, a.ComponentGates, a.RootGates) {
			if p.waits() && !yield(*p.Asked, p) {
				return
			}
		}
	}
}
