package applying

import (
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// gatesIn returns the gate steps of a component.
func gatesIn(c *project.Component) []stepref.Ref {
	return slices.DeleteFunc(stepref.All(c), func(s stepref.Ref) bool { return !s.IsGate() })
}

// trailingGates returns the gate steps that come last in the given components. It skips components that the apply does
// not include.
func trailingGates(a *Apply, components []string) []stepref.Ref {
	var steps []stepref.Ref
	for _, name := range components {
		for _, g := range gatesIn(a.components[name]) {
			if g.IsTrailing() && a.Set.Has(name) {
				steps = append(steps, g)
			}
		}
	}
	return steps
}

// gatesBefore returns the gates that must be open before a root starts.
func gatesBefore(a *Apply, member string) []stepref.Ref {
	m := a.Set.Members[member]
	c := a.components[m.Component]
	return append(executor.GatesBefore(stepref.Ref{Component: c, Index: m.Step}), trailingGates(a, c.Dependencies())...)
}

// endsAtGate reports whether a component ends with a gate step, which needs an approval even if nothing is left to
// apply.
func endsAtGate(a *Apply) bool { return len(trailingGates(a, a.Set.Selection.Order())) > 0 }

// holdAtGate notes that a root waits at a component's gate step, so that the apply does not plan it again.
func (a *Apply) holdAtGate(member string) {
	a.AtGate = lists.Union(a.AtGate, []string{member})
	if a.Release != nil {
		a.Release.AtGate[member] = true
	}
}

func (ex *execution) gatesOpen(ctx context.Context, step stepref.Ref) (bool, error) {
	for _, g := range gatesBefore(ex.apply, step.Member()) {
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

// lastGates checks the gate steps that come last in the deployed components. The commit counts as applied only when
// they are open.
func (ex *execution) lastGates(ctx context.Context) (open bool, err error) {
	open = true
	for _, g := range trailingGates(ex.apply, ex.apply.Set.Selection.Order()) {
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

// deployed reports whether every root of a component succeeded.
func (a *Apply) deployed(component string) bool {
	return !slices.ContainsFunc(a.Passes().Members(), func(m *run.MemberState) bool {
		return m.Component == component && m.Status != run.Applied && m.Status != run.NoChanges
	})
}

// guarded returns the roots that a gate step protects: those after it that have changes, or the whole component if the
// gate is its last step.
func guarded(g stepref.Ref, set *planning.PlanSet) []string {
	var members []string
	nothing := set.Nothing()
	for _, u := range set.Units {
		if u.Component != g.Component.Name {
			continue
		}
		if g.IsTrailing() || !nothing[u.Member] && set.Members[u.Member].Step > g.Index {
			members = append(members, u.Member)
		}
	}
	return members
}

// checkGate reports whether a component's gate step lets its roots pass.
func (ex *execution) checkGate(ctx context.Context, step stepref.Ref) (bool, error) {
	a := ex.apply
	if a.Release != nil {
		r, needed := ex.releaseRequest(step)
		if !needed {
			return true, nil
		}
		return ex.asker().opens(ctx, r)
	}
	r, err := componentRequest(a, step)
	if err != nil || len(r.members) == 0 {
		return err == nil, err
	}
	return ex.asker().opens(ctx, r)
}

// componentRequest returns the request for a component's gate step. Its approval counts only for this commit. The
// request is empty if the gate protects no root.
func componentRequest(a *Apply, step stepref.Ref) (request, error) {
	component := step.Component.Name
	set := a.Set
	for _, p := range a.Later {
		if p.Set.Has(component) {
			set = p.Set
		}
	}
	members := lists.Without(guarded(step, set), slices.Concat(set.Holes(), planning.Overlaid(set))) // ask for these once they have a real plan
	if len(members) == 0 {
		return request{}, nil
	}
	set, err := set.Only(members)
	if err != nil {
		return request{}, err
	}
	name := a.Correction.gate(project.ComponentGate(component, step.Step().Gate.Name))
	g := applygates.Gate{Kind: applygates.Component, Op: a.Op, Name: name, Component: component, Digest: set.Document.Digest}
	return request{GatedPlan: GatedPlan{Gate: g, Plan: set}, step: step, members: members}, nil
}
