package commands

import (
	"context"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// applyGateFinder finds the gates of a branch's applies, as opposed to those of a pull request's plan.
type applyGateFinder struct {
	Handler

	client *repository.Client
	branch string
	base   repository.Bound
	places []place
}

func (q *request) applyGates() *applyGateFinder {
	return &applyGateFinder{Handler: q.Handler, client: q.client, branch: q.branch, base: q.base, places: q.places}
}

// waitingRun is a stored apply that waits at a gate.
type waitingRun struct {
	stored hosting.Run
	// apply has the current rules, because a later merge may have changed who approves.
	apply applying.Apply
}

func (f *applyGateFinder) waitingRuns(ctx context.Context) (waiting []waitingRun, _ error) {
	runs, err := f.newestRuns(ctx, f.client, f.branch, f.places)
	if err != nil {
		return nil, err
	}
	for _, run := range runs {
		if len(applying.ClosedGates(run.Apply)) == 0 {
			continue
		}
		a := *run.Apply
		a.Policy, err = applying.PolicyNow(ctx, f.Stage, f.client, run.Apply)
		if err != nil {
			return nil, err
		}
		waiting = append(waiting, waitingRun{stored: run, apply: a})
	}
	return waiting, nil
}

// runGates returns the gates that stored applies wait at.
func (f *applyGateFinder) runGates(ctx context.Context) (gates []openGate, err error) {
	runs, err := f.waitingRuns(ctx)
	if err != nil {
		return nil, err
	}
	for _, waiting := range runs {
		run := waiting.stored
		a := waiting.apply
		lines, err := gather.GreenLines(ctx, f.client, place{Env: a.Policy.Env, Project: a.Project}, a.Report.Head)
		if err != nil {
			return nil, err
		}
		scope := a.Scope()
		for _, g := range applying.ClosedGates(&a) {
			line := report.Line{Op: a.Report.Op, Gate: g.Name, Digest: g.Digest, Sources: g.Plan.Shown().Hash(), Project: a.Project}
			gates = append(gates, openGate{
				line: line, policy: a.Policy, since: waitingSince(lines, line), document: g.Plan.Document, shown: g.Plan.Shown(), pageURL: f.RunURL(run.ID, a.Report.Head),
				scope: scope,
				plan:  func(ctx context.Context) (note.Asked, error) { return f.askedIn(ctx, run, g) },
				reviewRule: func(ctx context.Context) (*gate.ReviewRule, error) {
					return applying.RuleAt(ctx, f.client, &a, g.Name, g.Plan.Document)
				},
			})
		}
	}
	return gates, nil
}

// ledgerGates returns the gates that apply jobs have reached, each with its newest plan.
func (f *applyGateFinder) ledgerGates(ctx context.Context, at place) (gates []openGate, err error) {
	t, found, err := f.UnappliedTarget(ctx, f.client, at)
	if err != nil || !found {
		return nil, err
	}
	snap, err := f.client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	lines, err := gather.GreenLines(ctx, f.client, at, t.Commit)
	if err != nil {
		return nil, err
	}
	scope, err := applying.ScopeOf(snap, t)
	if err != nil {
		return nil, err
	}
	return pendingGates(snap, scope, t.Policy, lines, func(ctx context.Context, line report.Line) (*gate.ReviewRule, error) {
		if f.Job != nil && f.Job.Silent {
			return nil, nil // skip the rule here; the apply checks it and reports why
		}
		return applying.RuleOnLedger(ctx, f.client, snap, scope, line)
	})
}

// hotfixGates returns the gate that the command names, if an apply has offered it.
func (f *applyGateFinder) hotfixGates(ctx context.Context, named report.Line) (gates []openGate, _ error) {
	snap, err := f.client.Snapshot(ctx)
	if err != nil || named.Digest.IsZero() {
		return nil, err
	}
	for _, at := range f.places {
		t, found, err := f.UnappliedTarget(ctx, f.client, at)
		var line report.Line
		if found {
			line, err = applying.HotfixLine(snap, t, named)
		}
		if err != nil {
			return nil, err
		}
		if line.Op == "" {
			continue
		}
		scope, err := applying.ScopeOf(snap, t)
		if err != nil {
			return nil, err
		}
		gates = append(gates, openGate{
			line: line, policy: t.Policy, scope: scope,
			plan: func(ctx context.Context) (note.Asked, error) { return f.hotfixPlan(ctx, at, line) },
			reviewRule: func(ctx context.Context) (*gate.ReviewRule, error) {
				return applying.RuleOnLedger(ctx, f.client, snap, scope, line)
			},
		})
	}
	return gates, nil
}

// hotfixPlan returns the plan of a hotfix. It prefers the stored run to the ledger, which does not say which merge a change
// is from.
func (f *applyGateFinder) hotfixPlan(ctx context.Context, at place, line report.Line) (note.Asked, error) {
	for _, at := range f.OfServer([]place{at}) {
		run, found, err := f.Store.NewestRun(ctx, f.client.Repo, at.Env.Name, at.Project)
		if err != nil {
			return note.Asked{}, err
		}
		if !found {
			break
		}
		if g, offered := runview.HotfixGate(run.Apply, line.Gate); offered && digest.Same(g.Digest, line.Digest) {
			return f.askedIn(ctx, run, g)
		}
	}
	return f.planOnLedger(ctx, at.Env.Name, line)
}

func (f *applyGateFinder) planOnLedger(ctx context.Context, env string, line report.Line) (note.Asked, error) {
	snap, err := f.client.Snapshot(ctx)
	if err != nil {
		return note.Asked{}, err
	}
	if plan, stored := guards.AskedOnLedger(snap, project.LedgerPrefix(line.Project), env, line); stored {
		return plan, nil
	}
	return note.Asked{}, nil
}

// askedIn returns the plan at a gate of a stored run, for a reply.
func (f *applyGateFinder) askedIn(ctx context.Context, run hosting.Run, g applying.GatedPlan) (note.Asked, error) {
	l, err := gather.LapsesFact(run.Apply.Policy.Env.Name, run.Apply.Project).Load(ctx, f.Facts, f.client.Repo)
	return runview.AskedAt(l.In(run).Apply, g), err
}

// pendingGates returns each gate that some ledger records name, with the newest plan that has waited there.
func pendingGates(snap *ledger.Snapshot, scope applygates.Scope, policy guards.Policy, lines []gate.Record, rule func(context.Context, report.Line) (*gate.ReviewRule, error)) (gates []openGate, _ error) {
	for _, l := range slices.Backward(lines) {
		if l.IsResolution() || l.PlanDigest.IsZero() || slices.ContainsFunc(gates, func(g openGate) bool { return g.line.Gate == l.Gate }) {
			continue
		}
		plan, err := guards.CurrentPlan(snap, project.LedgerPrefix(scope.Project), l)
		if err != nil {
			return nil, err
		}
		line := report.Line{Op: l.Op, Gate: l.Gate, Digest: l.PlanDigest, Sources: plan.Sources, Project: scope.Project}
		gates = append(gates, openGate{line: line, policy: policy, scope: scope, since: waitingSince(lines, line), reviewRule: func(ctx context.Context) (*gate.ReviewRule, error) {
			return rule(ctx, line)
		}})
	}
	return gates, nil
}

// waitingSince returns when a digest first waited at its gate.
func waitingSince(lines []gate.Record, plan report.Line) (since time.Time) {
	if i := slices.IndexFunc(lines, func(l gate.Record) bool { return l.Gate == plan.Gate && digest.Same(l.PlanDigest, plan.Digest) }); i >= 0 {
		since, _ = lines[i].Time()
	}
	return since
}

// repairGates returns the gates of the replacement that a command names. Every host reads them from the ledger.
func (f *applyGateFinder) repairGates(ctx context.Context, op string) ([]openGate, error) {
	snap, err := f.client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	repair, err := repository.OpenRepairOf(snap, op)
	projectName := project.ProjectOfOp(op)
	i := slices.IndexFunc(f.places, func(at place) bool { return repair != nil && at.Env.Name == repair.Env && at.Project == projectName })
	if i < 0 {
		return nil, err
	}
	policy, err := guards.InForce(ctx, f.client, snap, guards.PolicyOf(f.base.Declaration, f.places[i].Env), projectName)
	if err != nil {
		return nil, err
	}
	policy.Env.ByRoot = false
	lines, err := gather.GateLines(ctx, f.client, projectName, op)
	if err != nil {
		return nil, err
	}
	return pendingGates(snap, applygates.Scope{Project: projectName}, policy, lines, func(ctx context.Context, _ report.Line) (*gate.ReviewRule, error) {
		if !policy.ReviewRules {
			return nil, nil
		}
		return recording.RepairRule(ctx, f.client, snap, projectName, *repair)
	})
}
