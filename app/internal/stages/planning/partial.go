package planning

import (
	"context"
	"maps"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/graph"
)

// PlanOnly is PlanAll for some members.
func (s *Session) PlanOnly(ctx context.Context, members []string) (*PlanSet, error) {
	only := *s
	only.in.Only = append([]string{}, members...)
	return only.PlanAll(ctx)
}

// Join combines sets with different members, for a report. The result cannot be applied.
func Join(sets []*PlanSet, version string) (*PlanSet, error) {
	if len(sets) == 1 {
		return sets[0], nil
	}
	all := &PlanSet{Members: map[string]*PlannedMember{}, Sources: map[string]string{}}
	var parts []changeset.Part
	for _, set := range sets {
		maps.Copy(all.Members, set.Members)
		maps.Copy(all.Sources, set.Sources)
		for _, m := range set.Document.Members {
			parts = append(parts, partOf(set.Document, m))
		}
	}
	var err error
	all.Document, err = changeset.Compose(parts, version)
	return all, err
}

// PlanStacks plans every step of the environment that is not a Terraform root, changed or not.
// Roots are only read.
func (s *Session) PlanStacks(ctx context.Context) (*PlanSet, error) {
	only := *s
	only.in.Only = append([]string{}, s.Scope.StatelessSteps()...)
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
	return s.plan(ctx, selection, s.Scope.Warnings(selection.Order()))
}
