package planning

import "context"

// GatedStep is Step with the plan's sources, which a gate on the plan compares.
func (inc *Incremental) GatedStep(ctx context.Context, ref StepRef) (*PlanSet, error) {
	p, m := inc.planner(), newMember(ref)
	if err := inc.plan(ctx, p, m); err != nil {
		return nil, err
	}
	set, err := p.compose([]*member{m})
	if err != nil {
		return nil, err
	}
	return set, p.addSources(ctx, set, []*member{m})
}
