package commands

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Offers says which presses of one person would be accepted now. A press checks everything again.
type Offers struct {
	Gates     []GateOffer
	MayFreeze bool
	// Frozen is the freeze of the whole environment, or nil.
	Frozen *record.Hold
}

// GateOffer is what a person can do at a gate.
type GateOffer struct {
	Line report.Line
	// Refusal is why the person's approval would not count. Given reports that one already does.
	Refusal gate.Reason
	Given   bool
	// ByReview reports that an approving review of the pull request approves the plan.
	ByReview bool
	// Missing are the owners and waivers that the plan lacks, and Waivable the findings that the person can waive.
	Missing  []gate.Need
	Waivable []string
}

// Offers says which buttons would work for a user on the pull request or run of p, and in the environment of p.Freeze. It
// writes nothing. The gates of a repair or a hotfix are found only if p.Approve names them.
func (h Handler) Offers(ctx context.Context, client *repository.Client, p Press) (o Offers, err error) {
	q := h.requestOf(client, p)
	if own, err := q.byChant(ctx); err != nil || own {
		return o, err
	}
	_, err = q.withRole(ctx, reconcile.Writer, func(ctx context.Context) (_ answer, err error) {
		o.Gates, err = q.offerGates(ctx, p)
		if err != nil || q.cmd.Env == "" {
			return answer{}, err
		}
		return q.inEnv(func(ctx context.Context, env repairing.Env) (answer, error) {
			a, err := q.checkMayFreeze(ctx, env)
			o.MayFreeze = err == nil && a.refused == nil
			if err == nil {
				o.Frozen, err = wholeFreeze(ctx, client, env)
			}
			return a, err
		})(ctx)
	})
	return o, err
}

func wholeFreeze(ctx context.Context, client *repository.Client, env repairing.Env) (*record.Hold, error) {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	for _, projectName := range env.Projects {
		held, err := repository.ReadHolds(snap, project.LedgerPrefix(projectName), env.Name)
		if err != nil {
			return nil, err
		}
		for _, hold := range held.Holds.Freezes() {
			if len(hold.Members) == 0 {
				return &hold, nil
			}
		}
	}
	return nil, nil
}

// gateProgress is how far a gate is from opening.
type gateProgress struct {
	given   []string
	missing []gate.Need
}

func (q *request) offerGates(ctx context.Context, p Press) (offers []GateOffer, err error) {
	var all map[report.Line]gateProgress
	switch {
	case p.Run.Apply != nil:
		all, err = q.runProgress(ctx, p.Run.Apply)
	case q.aboutPull():
		all, err = q.pullProgress(ctx)
	}
	if err != nil || len(all) == 0 {
		return nil, err
	}
	gates, err := q.gates(ctx)
	if err != nil {
		return nil, err
	}
	for _, g := range gates {
		progress, waits := all[report.Line{Env: g.policy.Env.Name, Op: g.line.Op, Gate: g.line.Gate, Digest: g.line.Digest}]
		if !waits || len(g.policy.Refuse) > 0 || g.policy.Rule(g.line.Op, g.line.Gate).Signed() {
			continue
		}
		offer, err := q.offerGate(ctx, g, progress)
		if err != nil {
			return nil, err
		}
		offers = append(offers, offer)
	}
	return offers, nil
}

func (q *request) pullProgress(ctx context.Context) (map[report.Line]gateProgress, error) {
	views, err := q.currentViews(ctx)
	all := map[report.Line]gateProgress{}
	for _, v := range views {
		r := v.Note.Report
		given := r.Approval.Partial
		if r.Approval.Status == report.Approved {
			given = r.Approval.ApprovedBy
		}
		all[report.Line{Env: r.Env, Op: r.Op, Gate: r.Gate, Digest: r.Digest}] = gateProgress{given, r.Approval.Missing}
	}
	return all, hosting.UnlessGone(err)
}

// runProgress returns how far each waiting gate of a run is from opening. It decides them again, because an approval that
// does not open a gate starts no run.
func (q *request) runProgress(ctx context.Context, a *applying.Apply) (map[report.Line]gateProgress, error) {
	closed := applying.ClosedGates(a)
	if hotfix, found := runview.HotfixGate(a, q.cmd.Gate); found {
		closed = []applying.GatedPlan{hotfix}
	}
	if len(closed) == 0 {
		return nil, nil
	}
	snap, err := q.client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	lines, err := guards.GateLines(snap, a.Prefix, a.Report.Op)
	if err != nil {
		return nil, err
	}
	all := map[report.Line]gateProgress{}
	for i, g := range closed {
		var now gate.Verdict
		// Each waiting root has a gate, and most have no approval yet, so do not decide all of them again.
		acted := slices.ContainsFunc(lines, func(l gate.Record) bool { return l.IsResolution() && l.Gate == g.Name })
		if acted || i == 0 || g.Op != a.Report.Op {
			now, err = applying.VerdictNow(ctx, q.Stage, q.client, snap, a, g)
		}
		if err != nil {
			return nil, err
		}
		progress := gateProgress{gate.Names(slices.Concat(now.Partial, now.Counted)), now.Missing}
		if i > 0 {
			progress.missing = OwnNeeds(closed, i)
		}
		all[report.Line{Env: a.Report.Env, Op: a.Report.Op, Gate: g.Name, Digest: g.Digest}] = progress
	}
	return all, nil
}

// OwnNeeds returns the owners and waivers that the gate closed[i] lacked when its run ended, without those that the first
// gate lists too.
func OwnNeeds(closed []applying.GatedPlan, i int) []gate.Need {
	return slices.DeleteFunc(slices.Clone(closed[i].Missing), func(n gate.Need) bool { return i > 0 && closed[0].Plan.Members[n.Member] != nil })
}

// offerGate makes the checks of an approval for the user, without recording one.
func (q *request) offerGate(ctx context.Context, g openGate, progress gateProgress) (GateOffer, error) {
	o := GateOffer{
		Line: g.line, Given: slices.Contains(progress.given, q.principal()), ByReview: q.aboutPull() && g.policy.Env.ReviewApproves(), Missing: progress.missing,
	}
	rule, err := g.reviewRule(ctx)
	if err != nil {
		return o, err
	}
	who := q.client.Approvers(g.policy.Env, rule)
	act := gate.Approval{Act: q.act(g.line.Op, g.line.Gate, g.policy.Env.Name)}
	o.Refusal, err = repository.CheckAct(ctx, who, g.line.Project, act, g.needs)
	if err != nil {
		return o, err
	}
	for _, n := range o.Missing {
		if !n.Denied || n.Final() || slices.Contains(n.Given, q.principal()) {
			continue
		}
		act.Waives = n.Finding
		if refusal, err := repository.CheckAct(ctx, who, g.line.Project, act, o.Missing); err != nil {
			return o, err
		} else if refusal.Code == "" {
			o.Waivable = append(o.Waivable, n.Finding)
		}
	}
	return o, nil
}
