package planning

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// upstreamResources stands in for the name of an output, in the hole of a step that needs an upstream's resources.
const upstreamResources = "(resources)"

// awaitUpstreams makes a hole of each member that lacks something, such as a namespace, while an upstream has yet to apply.
// members is in the order of dependencies.
func (p *planner) awaitUpstreams(ctx context.Context, members []*member) {
	for _, m := range members {
		if !m.lacking || m.planned.Error == "" {
			continue
		}
		unknown, err := p.unappliedAbove(ctx, m, members)
		if err == nil && len(unknown) > 0 {
			warning := "It is planned again after its upstreams have applied. Now: " + strings.TrimSpace(m.planned.Error)
			m.planned = &PlannedMember{Component: m.Component.Name, Step: m.Index, Unknown: unknown, Planned: engine.Planned{Warnings: []string{warning}}}
			p.Progress(m.name + " waits for its upstreams")
			err = p.hole(m)
		}
		if err != nil {
			p.fail(ctx, m, err)
		}
	}
}

// unappliedAbove returns a read of each upstream component, or earlier phase, that has something to apply.
func (p *planner) unappliedAbove(ctx context.Context, m *member, members []*member) (reads []project.Read, _ error) {
	for _, name := range p.Scope.WithDependencies([]string{m.Component.Name}) {
		for _, ref := range stepref.All(p.components[name]) {
			own := name == m.Component.Name
			if ref.IsGate() || ref.Component.Disabled || own && (ref.Index >= m.Index || ref.Position().Concurrent(m.Position())) {
				continue
			}
			due, err := p.isDue(ctx, ref, members)
			if err != nil {
				return nil, err
			} else if !due {
				continue
			}
			read := project.Read{Source: project.FromOutput, Component: name, Output: upstreamResources, Step: m.Index, Line: m.Step().Line}
			if own {
				read.Component = stepref.PhasePrefix + ref.Component.PhaseOf(ref.Index)
			}
			reads = append(reads, read)
			break
		}
	}
	return reads, nil
}

// isDue reports whether a step has changes in this plan, or in a merge below the pull request that it has not applied.
func (p *planner) isDue(ctx context.Context, ref stepref.Ref, members []*member) (bool, error) {
	if i := slices.IndexFunc(members, func(m *member) bool { return m.ID() == ref.ID() }); i >= 0 {
		return !members[i].planned.Planned.NoChanges, nil
	}
	_, inputs := p.Scope.InputsOf(ref)
	if p.in.Onto == "" || inputs == nil {
		return false, nil
	}
	runs, err := p.Scope.History.StepRuns(ctx, ref.Member())
	if err != nil {
		return false, err
	}
	files, err := p.Scope.History.ChangedBetween(ctx, runs.Applied, p.in.Onto)
	return inputs.Touched(files) || slices.Contains(files, ref.Component.File), err
}
