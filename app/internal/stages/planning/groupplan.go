package planning

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// planGroup plans one group, or returns why its members must be planned separately.
func (p *planner) planGroup(ctx context.Context, g compose.Group) *plannedGroup {
	one := &plannedGroup{refused: map[string]compose.Refusal{}, plan: &GroupPlan{
		ID: g.ID, Wave: g.Wave, Capability: g.Capability, Reads: map[string][]engine.GroupRead{}, After: map[string][]string{},
		RunDir: filepath.Join(p.in.RunDir, "groups", SafeName(g.ID)+"-"+p.NewID()),
	}}
	targets := make([]engine.Target, len(g.Members))
	outside := p.outputs.of(ctx, lists.Without(readBy(p.components, g.Members...), g.Members)...)
	for i, name := range g.Members {
		m := newMember(stepref.Ref{Component: p.components[name], Index: 0})
		m.planned.Group = g.ID
		if slices.Contains(one.plan.Members, m.name) {
			return planSeparately(g, fmt.Sprintf("two of %s apply root %s", strings.Join(g.Members, ", "), m.name))
		}
		one.members = append(one.members, m)
		one.plan.Members = append(one.plan.Members, m.name)
		if p.in.Open.Of(m.name) != nil {
			one.refused[name] = compose.Refusal{Kind: report.FallbackPlan, Reason: "an earlier apply left it without its state"}
			continue
		}
		if slices.ContainsFunc(p.in.policiesOf(m.name), isEnforced) {
			one.refused[name] = compose.Refusal{Kind: report.FallbackConfig, Reason: "a policy checks its own plan"}
			continue
		}
		vars, err := p.resolveInGroup(m, g, one.plan, outside)
		if err == nil {
			targets[i], err = p.in.bareTarget(m.Ref, vars)
			targets[i].Secrets = upstream.Secrets(p.Scope, m.Ref, outside)
			targets[i].Repeats = outside.Repeats(m.Ref)
			targets[i].Inflow = upstream.Inflow(p.Scope, m.Ref, outside)
		}
		if err != nil {
			one.refused[name] = compose.Refusal{Kind: report.FallbackReads, Reason: p.Words(ctx, err)}
		}
	}
	if len(one.refused) > 0 {
		return &plannedGroup{refused: one.refused}
	}
	targets[0].Reuse = p.reuseFor(ctx, one.members...)
	planned, err := p.callPlanGroup(ctx, one.plan, targets)
	if errors.Is(err, runctl.ErrCancelled) || errors.Is(err, runctl.ErrTimedOut) {
		return &plannedGroup{interrupted: err}
	}
	if err != nil {
		return planSeparately(g, p.Words(ctx, err))
	}
	for _, f := range planned.Fallbacks {
		component := g.Members[slices.Index(one.plan.Members, f.Member)]
		one.refused[component] = compose.Refusal{Kind: f.Kind, Reason: f.Reason}
	}
	if len(one.refused) > 0 {
		return &plannedGroup{refused: one.refused}
	}
	if p.ShowGroup != nil {
		p.ShowGroup(p.in.Project.Dir, g.ID, planned.Root)
	}
	one.distribute(planned, outside, g)
	return one
}

// callPlanGroup plans a group in its own worktree.
func (p *planner) callPlanGroup(ctx context.Context, plan *GroupPlan, targets []engine.Target) (engine.PlannedGroup, error) {
	tree := plan.Name()
	done, err := p.logins().login(ctx, tree, targets)
	defer done()
	if err != nil {
		return engine.PlannedGroup{}, err
	}
	target, err := p.in.groupTarget(plan, targets)
	var planned engine.PlannedGroup
	if err == nil {
		stepCtx, step := runctl.Begin(ctx, runctl.Plan, plan.Name())
		err = runctl.Retry(stepCtx, func() (err error) { planned, err = p.driver.PlanGroup(stepCtx, target, step.Line); return err })
		failed := err != nil || len(planned.Fallbacks) > 0
		if interrupted := step.End(); interrupted != nil && failed {
			err = interrupted
		}
	}
	if err != nil || !p.in.KeepTrees || len(planned.Fallbacks) > 0 {
		p.in.trees.remove(tree)
	}
	return planned, err
}

// distribute gives each member of a group its part of the plan.
func (one *plannedGroup) distribute(planned engine.PlannedGroup, outside upstream.Values, g compose.Group) {
	planned.Target = engine.GroupTarget{} // credentials and values are not stored with the plan
	one.plan.Planned = planned
	for i, m := range one.members {
		own := planned.Members[i]
		m.part = own.Part
		for _, r := range outside.Reads(m.Ref) {
			if slices.Contains(g.Members, r.From) {
				m.planned.Within = append(m.planned.Within, run.InputRead{From: r.From, Output: r.Output})
			} else {
				m.planned.Reads = append(m.planned.Reads, r)
			}
		}
		m.planned.Planned = engine.Planned{
			Part: own.Part, NoChanges: own.NoChanges, Code: own.Code, Moves: own.Moves, Outputs: own.Outputs, Engine: planned.Engine, File: planned.File, Hash: planned.Hash,
			State: own.Place, Stored: own.Stored, Details: own.Details, Evidence: own.Evidence, Warnings: own.Warnings, Unhidden: own.Unhidden,
		}
	}
}

// resolveInGroup resolves a member's inputs from outside the group, and lists its reads within it.
func (p *planner) resolveInGroup(m *member, g compose.Group, plan *GroupPlan, outside upstream.Values) (map[string]digest.Value, error) {
	for _, read := range m.Component.Reads() {
		if err := outside.Errs[read.Component]; blocksRead(read, err) {
			return nil, err
		}
	}
	values, missing, err := outside.Resolve(m.Step(), p.in.Env)
	if err != nil {
		return nil, err
	}
	within := map[string]bool{}
	for _, read := range missing {
		if read.Source != project.FromOutput || !slices.Contains(g.Members, read.Component) || len(read.Path) < 2 || read.Path[0] != "vars" {
			return nil, repository.Refusef("%s:%d: a group cannot pass %s to a variable", m.Step().File, read.Line, read)
		}
		from := p.components[read.Component]
		plan.Reads[m.name] = append(plan.Reads[m.name], engine.GroupRead{Member: from.MemberOf(from.Steps()[0]), Output: read.Output, Path: read.Path[1:]})
		within[read.Component] = true
	}
	for _, dep := range m.Component.Dependencies() {
		if slices.Contains(g.Members, dep) && !within[dep] {
			from := p.components[dep]
			plan.After[m.name] = append(plan.After[m.name], from.MemberOf(from.Steps()[0]))
		}
	}
	return values, nil
}

// groupTarget returns what the driver needs to plan or apply a group. All its members share one worktree.
func (in PlanInput) groupTarget(g *GroupPlan, targets []engine.Target) (engine.GroupTarget, error) {
	t := engine.GroupTarget{Group: g.ID, RunDir: g.RunDir}
	if err := repository.MakeDir(filepath.Dir(g.RunDir)); err != nil {
		return t, fmt.Errorf("creating the directory of a group: %w", err)
	}
	if err := in.trees.prepareGroup(g.Name(), targets, in.Project.Dir); err != nil {
		return t, err
	}
	for _, target := range targets {
		target.RunDir = filepath.Join(g.RunDir, "members", SafeName(target.Member))
		t.Members = append(t.Members, engine.GroupMember{Target: target, Reads: g.Reads[target.Member], After: g.After[target.Member]})
	}
	return t, nil
}

// Name identifies the group's worktree.
func (g *GroupPlan) Name() string { return "group " + g.ID }
