package terraform

import (
	"fmt"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// describe fills in what the plan JSON says.
func (d *Driver) describe(p engine.Planned, plan digest.Value, downloads []plans.Download) (engine.Planned, error) {
	t := p.Target
	scope := t.Root.Estate
	if scope == "" {
		scope = t.Root.Workspace
	}
	if err := plans.Check(plan); err != nil {
		return engine.Planned{}, engine.Tell(fmt.Errorf("reading the plan of root %s: %w", t.Root.Name, err))
	}
	plan = plans.Volatile(plan, t.Root.Volatile)
	planDigest, err := plans.PlanDigest(plan)
	shown := shownPlan(plan, len(t.Secrets) > 0)
	if err == nil {
		p.Part, err = plans.Part(t.Member, shown, plans.Options{Planner: d.planner, Scope: scope})
	}
	if err != nil {
		return engine.Planned{}, engine.Tell(fmt.Errorf("reading the plan of root %s: %w", t.Root.Name, err))
	}
	p.Part.Member.PlanDigest = &planDigest // also of what is not shown
	p.Moves = plans.Moves(shown)
	p.Details = plans.DetailsOf(shown, t.Root.Volatile)
	if p.Evidence = plans.EvidenceOf(plan, shown, t.Root.Volatile, downloads); !p.NoChanges {
		p.Warnings = unpinnedWarnings(p.Evidence)
	}
	if p.Code, err = plans.Code(plan); err != nil {
		return engine.Planned{}, engine.Tell(fmt.Errorf("reading the plan of root %s: %w", t.Root.Name, err))
	}
	return p, nil
}
