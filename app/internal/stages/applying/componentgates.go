package applying

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// gatesIn returns the gate steps of a component.
func gatesIn(c *project.Component) []planning.StepRef {
	return slices.DeleteFunc(planning.StepsOf(c), func(s planning.StepRef) bool { return !s.IsGate() })
}

// trailingGates returns the gates that end those of the components that are part of the apply.
func (a *Apply) trailingGates(components []string) []planning.StepRef {
	var gates []planning.StepRef
	for _, name := range components {
		for _, g := range gatesIn(a.components[name]) {
			if g.IsTrailing() && a.Set.Has(name) {
				gates = append(gates, g)
			}
		}
	}
	return gates
}

// gatesBefore returns the gates that must be open before a member starts.
func (a *Apply) gatesBefore(member string) []planning.StepRef {
	m := a.Set.Members[member]
	c := a.components[m.Component]
	return append(executor.GatesBefore(planning.StepRef{Component: c, Index: m.Step}), a.trailingGates(c.Dependencies())...)
}

// endsAtGate reports whether a gate has to be checked even if nothing is left to apply.
func (a *Apply) endsAtGate() bool { return len(a.trailingGates(a.Set.Selection.Order())) > 0 }

// holdAtGate notes that a member waits at a component gate, so that no round plans it again.
func (a *Apply) holdAtGate(member string) {
	if a.AtGate = lists.Union(a.AtGate, []string{member}); a.Release != nil {
		a.Release.AtGate[member] = true
	}
}

func (ex *execution) gatesOpen(ctx context.Context, step planning.StepRef) (bool, error) {
	for _, g := range ex.apply.gatesBefore(step.Member()) {
		if open, err := ex.checkGate(ctx, g); err != nil {
			return false, err
		} else if !open {
			ex.session.Progress(fmt.Sprintf("%s waits at %s %s", step.Member(), g.Component.Name, g.Step().Gate.Name))
			ex.apply.holdAtGate(step.Member())
			return false, nil
		}
	}
	if ex.apply.Release == nil {
		return true, nil
	}
	return ex.checkOwners(ctx, step)
}

// lastGates checks the gates that end the deployed components. The commit counts as applied
// only when they are open.
func (ex *execution) lastGates(ctx context.Context) (open bool, err error) {
	open = true
	for _, g := range ex.apply.trailingGates(ex.apply.Set.Selection.Order()) {
		if !ex.apply.deployed(g.Component.Name) {
			continue
		}
		ok, err := ex.checkGate(ctx, g)
		if err != nil {
			return false, err
		}
		open = open && ok
	}
	return open, nil
}

// deployed reports whether every member of a component succeeded.
func (a *Apply) deployed(component string) bool {
	return !slices.ContainsFunc(a.Passes().Members(), func(m *run.MemberState) bool {
		return m.Component == component && m.Status != run.Applied && m.Status != run.NoChanges
	})
}

// guarded returns the members that a gate is about: those behind it that have changes, or all
// of its component's if it is the last step.
func guarded(g planning.StepRef, set *planning.PlanSet) []string {
	var members []string
	nothing := set.Nothing()
	for _, u := range set.Units {
		if u.Component == g.Component.Name && (g.IsTrailing() || !nothing[u.Member] && set.Members[u.Member].Step > g.Index) {
			members = append(members, u.Member)
		}
	}
	return members
}

func (ex *execution) checkGate(ctx context.Context, g planning.StepRef) (bool, error) {
	if ex.apply.Release != nil {
		return ex.checkReleaseGate(ctx, g)
	}
	return ex.checkCommitGate(ctx, g)
}

// checkCommitGate checks a component's gate as a gate of the green commit. It has the approvers
// and the review rule of a round, and an approval does not count for another commit.
func (ex *execution) checkCommitGate(ctx context.Context, g planning.StepRef) (bool, error) {
	a, set, declared := ex.apply, ex.apply.Set, g.Step().Gate
	for _, p := range a.Later {
		if p.Set.Has(g.Component.Name) {
			set = p.Set
		}
	}
	members := lists.Without(guarded(g, set), set.Holes()) // a hole comes here again with its plan
	if len(members) == 0 {
		return true, nil
	}
	set, err := set.Only(members)
	if err != nil {
		return false, err
	}
	at := Opened{Gate: a.Correction.gate(project.ComponentGate(g.Component.Name, declared.Name)), Digest: set.Document.Digest}
	p := &Pass{Set: set, Asked: &at, Component: g.Component.Name}
	a.ComponentGates = append(slices.DeleteFunc(a.ComponentGates, func(old *Pass) bool { return old.Asked.Gate == at.Gate }), p)
	slices.SortFunc(a.ComponentGates, func(x, y *Pass) int { return strings.Compare(x.Asked.Gate, y.Asked.Gate) })
	q, err := questionAt(ctx, ex.Stage, ex.in.Site, a, at, set.Document)
	if err != nil {
		return false, err
	}
	q.Plan, q.Attempted = gatePlan(set), a.attempted()
	answer, err := q.AtStep(declared).AskFor(ctx, members)
	if answer.Warning != "" {
		a.Warnings = lists.Union(a.Warnings, []string{answer.Warning})
	}
	if p.Code = answer.Code; answer.Approved {
		p.Gates, p.ApprovedBy = []Opened{{Gate: at.Gate, Digest: answer.ApprovedDigest(), Sources: gating.ApprovedSources(answer)}}, answer.ApprovedBy
	} else if err == nil {
		a.Waits = fmt.Sprintf("%s waits at its gate %s: %s", g.Component.Name, declared.Name, answer.Reason)
	}
	return answer.Approved, err
}

// reportComponentGates adds the component gates to the report's rounds.
func (a *Apply) reportComponentGates() {
	for _, p := range a.ComponentGates {
		row := a.roundRow(p, nil)
		switch _, failed := a.endOf(p.Component); {
		case p.waits() && a.Passes().Complete():
			a.Report.Status = report.Waiting
		case p.waits():
		case a.deployed(p.Component):
			row.Status = report.WaveApplied
		case failed && a.Report.Status == report.Failed:
			row.Status = report.WaveFailed
		}
		a.Report.Rounds = append(slices.DeleteFunc(slices.Clone(a.Report.Rounds), func(r report.Round) bool { return r.Gate == row.Gate }), row)
	}
}
