package planning

import (
	"context"

	"github.com/chant-bot/chant/engine/graph"
)

// PlanStacks plans every step of the environment that is not a Terraform root, changed or not.
// Roots are only read.
func (s *Session) PlanStacks(ctx context.Context) (*PlanSet, error) {
	only := *s
	only.in.Only = append([]string{}, s.in.scope.stacks()...)
	return only.PlanAll(ctx)
}

// PlanAll plans every component of the environment, changed or not.
func (s *Session) PlanAll(ctx context.Context) (*PlanSet, error) {
	var all graph.Changes
	for _, c := range s.in.Project.Components {
		if !c.Disabled {
			all.Components = append(all.Components, c.Name)
		}
	}
	selection, err := graph.SelectChanges(s.in.Project.Components, all)
	if err != nil {
		return nil, err
	}
	return s.plan(ctx, selection, s.Warnings(selection.Order()))
}
