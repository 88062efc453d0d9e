package planning

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/stages/planning/selecting"
	"github.com/chant-bot/chant/app/internal/stages/planning/statecheck"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/pools"
	"github.com/chant-bot/chant/engine/report"
)

// Part is a piece of a pull request's plan that another worker can make. Its components depend on no other selected
// component.
type Part struct {
	Env        string   `json:"env"`
	Project    string   `json:"member,omitempty"`
	BaseTip    string   `json:"baseTip"`
	Components []string `json:"components"`
	// Basis is a hash of the version, commit, policies and selection. Every worker must compute the same one.
	Basis string       `json:"basis"`
	Reuse runctl.Reuse `json:"reuse,omitzero"`
}

// Workers plan parts on other machines.
type Workers interface {
	// Plan returns what PartPlanner.Plan returned for each part. The caller plans those whose result is nil.
	Plan(ctx context.Context, parts []Part) ([][]byte, error)
}

// Shared returns an input whose plans are divided among workers.
func Shared(in PullInput, w Workers) PullInput {
	in.workers = w
	return in
}

// planShared is planSelection, but lets other workers plan parts of the selection. The checks that compare components
// run afterwards on this machine.
func (p *planner) planShared(ctx context.Context, selection graph.Selection) (*groupPlans, []*member, error) {
	results, err := p.planParts(ctx, selection)
	if err != nil {
		return nil, nil, err
	}
	if len(results) == 0 {
		return p.planSelection(ctx, selection)
	}
	done := map[string]bool{}
	for _, result := range results {
		for _, m := range result.members {
			done[m.Component.Name] = true
		}
	}
	rest := selection
	rest.Waves = selecting.FilterWaves(selection.Waves, func(name string) bool { return !done[name] })
	groups, members, err := p.planSelection(ctx, rest)
	if err != nil {
		return nil, nil, err
	}
	groups, members, err = p.join(selection, append(results, plannedPart{groups, members}))
	if err != nil {
		return nil, nil, err
	}
	if groups == nil {
		return p.planSelection(ctx, selection)
	}
	p.refuseSharedStates(ctx, members)
	return groups, members, nil
}

// plannedPart is the result of planSelection for a part.
type plannedPart struct {
	groups  *groupPlans
	members []*member
}

// planParts returns the parts that workers have planned.
func (p *planner) planParts(ctx context.Context, selection graph.Selection) (planned []plannedPart, _ error) {
	if p.in.workers == nil {
		return nil, nil
	}
	staysHere := func(component string) bool { return statecheck.ComparesObjects(p.Scope, component) }
	var parts []Part
	basis := p.basis(selection)
	for _, components := range pools.Parts(selection.Order(), p.readsOrFollows) {
		if !slices.ContainsFunc(components, staysHere) {
			parts = append(parts, Part{Env: p.in.Env.Name, Project: p.in.Project.ProjectName, BaseTip: p.in.Onto, Components: components, Basis: basis, Reuse: runctl.From(ctx).Reuse})
		}
	}
	results, err := p.in.workers.Plan(ctx, parts)
	if err != nil {
		return nil, err
	}
	for i, result := range results {
		if result == nil {
			continue
		}
		part, err := p.decodePart(parts[i], result)
		if err != nil {
			return nil, fmt.Errorf("reading the plan of %s from another worker: %w", parts[i].Components[0], err)
		}
		planned = append(planned, part)
	}
	return planned, nil
}

func (p *planner) readsOrFollows(component string) []string {
	return lists.Union(p.Scope.WithDependencies([]string{component}), p.Scope.Unordered[component])
}

func (p *planner) basis(selection graph.Selection) string {
	s := p.Scope
	facts := fmt.Appendf(nil, "%q %q %q %q %q", p.Version, p.in.Checkout.Commit, p.in.rules.key, selection.Waves, s.Moves)
	return fmt.Sprintf("%.16x", sha256.Sum256(facts))
}

// join puts the planned parts into the order and the waves of the whole selection. It returns no groups if one plan of
// everything would group the roots differently. That happens if an output gets its first value after one part was
// planned and before another.
func (p *planner) join(selection graph.Selection, parts []plannedPart) (*groupPlans, []*member, error) {
	in := p.ComposeInput(selection)
	in.Unknown = map[report.UnknownInput]bool{}
	byID := map[stepref.ID]*member{}
	plans := map[string]*GroupPlan{}
	for _, part := range parts {
		maps.Copy(in.Unknown, part.groups.unknown)
		maps.Copy(in.Refused, part.groups.refused)
		for _, m := range part.members {
			byID[m.ID()] = m
		}
		for _, g := range part.groups.plans {
			plans[g.ID] = g
		}
	}
	whole, err := compose.Of(in)
	if err != nil || len(whole.Groups) != len(plans) {
		return nil, nil, err
	}
	groups := &groupPlans{Composition: whole}
	for _, g := range whole.Groups {
		plan := plans[g.ID]
		if plan == nil || !slices.EqualFunc(plan.Members, g.Members, func(member, component string) bool {
			return member == stepref.Ref{Component: p.components[component], Index: 0}.Member()
		}) {
			return nil, nil, nil
		}
		plan.Wave = g.Wave
		groups.plans = append(groups.plans, plan)
	}
	var alone, grouped []*member
	for _, name := range selection.Order() {
		for _, ref := range stepref.Members(p.components[name]) {
			m := byID[ref.ID()]
			m.planned.Planned.State = m.state()
			if m.planned.Group == "" {
				alone = append(alone, m)
			} else {
				grouped = append(grouped, m)
			}
		}
	}
	return groups, append(alone, grouped...), nil
}

// state returns the location of a member's state, even if its plan has since been discarded.
func (m *member) state() string {
	if m.planned.Error != "" {
		return m.planned.Planned.State
	}
	return cmp.Or(m.planned.Planned.State, m.knownState)
}
