package applying

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// GatedPlan is a gate with the plan that it is about.
type GatedPlan struct {
	applygates.Gate

	// Plan is nil if the gate approves a declaration, or if the run does not store its plan.
	Plan *planning.PlanSet
	// Pass holds Plan in the stored apply. It is nil if no approval at this gate can resume the apply.
	Pass *Pass
}

func (g GatedPlan) line(rule project.ApprovalRule) report.Line {
	return report.Line{Op: g.Op, Gate: g.Name, Digest: g.Digest, Sources: g.Plan.Side().Hash(), Sign: rule.Signed()}
}

// LineAt returns the `chant approve` command for the plan at one of an apply's gates.
func LineAt(a *Apply, g GatedPlan) report.Line { return g.line(a.ApprovalRule(g.Op, g.Name)) }

// ApprovalRule returns how many approvals one of the apply's gates needs, and whether they must be signed.
func (a *Apply) ApprovalRule(op, name string) project.ApprovalRule {
	if a.Release != nil && a.Release.gates.Binds != nil {
		return a.Release.gates.Question(op, name, digest.Digest{}, "").Query.Rule
	}
	return a.Policy.Rule(op, name)
}

// Gates lists the gates of an apply with their plans, the main one first.
func Gates(a *Apply) []GatedPlan {
	all := slices.Concat(refusedAt(a), a.reached())
	for _, g := range a.Gates.OfKind(applygates.Hotfix) {
		all = append(all, GatedPlan{Gate: g.Gate})
	}
	return all
}

// refusedAt returns the main gate if it has refused the apply.
func refusedAt(a *Apply) []GatedPlan {
	main := a.Gates.Main().Gate
	refused := a.Status == report.Refused && a.Refusal != report.NotGreen
	if !refused || a.Set == nil || main.Digest.IsZero() {
		return nil
	}
	main.Reason = cmp.Or(main.Reason, a.Message)
	return []GatedPlan{{Gate: main, Plan: a.Set, Pass: &a.Pass}}
}

// ClosedGates returns the gates at which an approval would resume an apply. Each has its Plan and its Pass. The gates
// of a release's components are left out, because only a new promote asks them again.
func ClosedGates(a *Apply) []GatedPlan {
	return slices.DeleteFunc(Gates(a), func(g GatedPlan) bool { return g.State != applygates.Closed || g.Pass == nil })
}

// PassedGates lists, for the audit, the gates whose approvals an apply uses.
func PassedGates(a *Apply) []record.Gate {
	return applygates.Passed(slices.Concat(a.opened(), a.inherited()))
}

// reached returns the gates of an apply, without hotfix gates and a closed main gate. The approval of the main gate
// may come from an earlier run.
func (a *Apply) reached() (all []GatedPlan) {
	for _, at := range a.mainGates() {
		main := record.Gate{Op: a.opOf(at), Gate: at.Gate, Digest: at.Digest, Sources: at.Sources}
		all = append(all, GatedPlan{Gate: applygates.FromRecord(applygates.Main, main)})
	}
	all = append(all, closedInRelease(a.Gates)...)
	for _, p := range a.Later {
		if g, asked := a.gateOf(p); asked {
			all = append(all, g)
		}
	}
	for _, g := range slices.Concat(a.Gates.componentGates(), a.Gates.OfKind(applygates.Root)) {
		all = append(all, GatedPlan{Gate: g.Gate, Plan: g.Part.Set, Pass: g.Part})
	}
	for _, g := range a.Gates.Where(AskedGate.isOpenInRelease) {
		all = append(all, GatedPlan{Gate: g.Gate})
	}
	return all
}

// gateOf returns the gate of a round or a wave. asked is false for any other pass.
func (a *Apply) gateOf(p *Pass) (_ GatedPlan, asked bool) {
	g, asked := a.Gates.ofLater(slices.Index(a.Later, p) + 1)
	if isClosed(g) {
		g.Reason = a.Waits
	}
	return GatedPlan{Gate: g.Gate, Plan: p.Set, Pass: p}, asked
}

// gateState returns the state of the gate of a round or a wave, or "" for any other pass.
func (a *Apply) gateState(p *Pass) applygates.State {
	g, _ := a.gateOf(p)
	return g.State
}

// opened returns the gates that approvals have opened. It leaves out the gates of uncovered roots, which count
// only once a root relies on them.
func (a *Apply) opened() (open []applygates.Gate) {
	for _, g := range a.reached() {
		if g.State == applygates.Open && g.Kind != applygates.Root {
			open = append(open, g.Gate)
		}
	}
	return open
}

// inherited returns the approved gates that this apply relies on without having asked them: those of older commits,
// and those that earlier runs of this commit passed.
func (a *Apply) inherited() (open []applygates.Gate) {
	main := a.Policy.Env.Gate
	for _, r := range a.Earlier {
		open = append(open, applygates.FromRecord(applygates.KindOf(r.Gate, main), r))
	}
	reached := a.reached()
	for _, row := range a.Before.Rounds {
		if len(row.ApprovedBy) == 0 || slices.ContainsFunc(reached, func(g GatedPlan) bool { return g.replaces(row) }) {
			continue
		}
		g := applygates.FromRecord(applygates.KindOf(row.Gate, main), record.Gate{Op: row.Op, Gate: row.Gate, Digest: row.Digest})
		g.Approval.By = row.ApprovedBy
		open = append(open, g)
	}
	return open
}

// replaces reports whether this gate's answer replaces an earlier row of the report. The row of a round that has
// started stays, because it explains what was applied.
func (g GatedPlan) replaces(row report.Round) bool {
	return row.Op == g.Op && row.Gate == g.Name && (g.Kind == applygates.Component || row.Status == report.WaveNotStarted)
}

// sideWith returns a plan in the form that an approval names. An older approval may name the plan as it was before
// copies of sensitive values were hidden.
func sideWith(set *planning.PlanSet, approved digest.Digest) cover.Side {
	side := set.Side()
	if earlier, hidden := side.BeforeHiding(); hidden && digest.Same(earlier.Doc.Digest, approved) {
		return earlier
	}
	return side
}
