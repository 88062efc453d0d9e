package planning

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// upstreamResources is shown in place of an output's name, when a step waits for the resources of an upstream step.
const upstreamResources = "(resources)"

// awaitUpstreams defers the plan of each member that failed for lack of something, such as a namespace, that an
// unapplied upstream may create. members is in dependency order.
func (p *planner) awaitUpstreams(ctx context.Context, members []*member) {
	for _, m := range members {
		if !m.needsUpstream || m.planned.Error == "" {
			continue
		}
		unknown, err := p.unappliedUpstreams(ctx, m, members)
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

// unappliedUpstreams returns one placeholder read for each upstream component, or earlier phase, that has changes to apply.
func (p *planner) unappliedUpstreams(ctx context.Context, m *member, members []*member) (reads []project.Read, _ error) {
	for _, name := range p.Scope.WithDependencies([]string{m.Component.Name}) {
		for _, ref := range stepref.All(p.components[name]) {
			own := name == m.Component.Name
			if ref.IsGate() || ref.Component.Disabled {
				continue
			}
			if own && !ref.RunsBefore(m.Ref) {
				continue
			}
			due, err := p.hasChangesToApply(ctx, ref, members)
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

// hasChangesToApply reports whether a step has changes to apply: in this plan, or from an unapplied merge on the pull request's
// base branch.
func (p *planner) hasChangesToApply(ctx context.Context, ref stepref.Ref, members []*member) (bool, error) {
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
