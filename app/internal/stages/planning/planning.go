// Package planning plans the steps that a change reaches, and gives later stages their drivers and credentials.
//
// A plan goes through the packages below this one in this order:
//
//   - scanning reads the project's files.
//   - scoping assigns its components to environments, and links them.
//   - removals adds the roots to destroy, from the history that deployed reads.
//   - selecting picks the components that the change reaches.
//   - This package plans them, with the outputs of package upstream.
//   - statecheck compares the plans with the states of other roots and earlier commits.
package planning

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/removals"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/selecting"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// PlanInput is one project of one checkout, and the environment to plan it for.
type PlanInput struct {
	Client   *repository.Client
	Checkout *repository.Checkout
	Project  project.Project
	Env      project.Env
	// Envs are all declared environments. Nil means that Env is the only one.
	Envs []project.Env
	// The files that differ between Base and Head select the components.
	Base, Head string
	// Onto is the commit that a pull request merges into, and States is what an apply found on the
	// ledger. With either, a removed root is destroyed; otherwise it is refused.
	Onto   string
	States *record.States
	// Tried lists the commits whose apply started and did not finish. Differences from them select components too.
	Tried []string
	// Ahead has, by member, the commit that it has applied, where that is newer than Base. Unfinished members are
	// selected even if they are unchanged, because their apply has started or an unapplied merge has changed them.
	Ahead      map[string]string
	Unfinished []string
	// Components are selected whether or not they changed.
	Components []string
	// Roots are selected whether or not they changed, each with the resource addresses to replace. Set WaveByWave too.
	Roots map[string][]string
	// Only limits the plan to some of the selected members. Nil means all.
	Only []string
	// Uncovered has plans to use in place of new ones, by member.
	Uncovered map[string]*Uncovered
	// WaveByWave plans each wave after the previous one applies, which disables groups.
	WaveByWave bool
	// Applied lists components already applied at this commit. They join no group.
	Applied []string
	// Passed lists the members that an earlier run finished at this commit, so that commands are not repeated.
	Passed []string
	// Paths is x-bot.plan.paths. If set, only a pull request that touches one is planned.
	Paths    []string
	RunDir   string
	Progress func(line string) // nil for none
	// Ending is called when Terraform has finished the last plan, before chant parses it. It may be nil and must not block.
	Ending func()

	// Open lists locked members, which are neither planned nor read.
	Open guards.Locked

	// These are set by NewSession, and shared by the copies of its input.
	scope    *scoping.Scope
	left     *removals.Left
	findings *selecting.Findings
	rules    *rules

	trees          *worktrees
	unpushedStates engine.UnpushedStates
	compareKey     []byte
	kinds          kinds.Registry
	instance       *Instance
	workers        Workers // see Shared
	// KeepTrees preserves the worktrees in RunDir for the apply.
	KeepTrees bool

	busy            map[string]record.Stop // see LeaveOut
	planOnly        bool                   // no apply follows
	destroy         string                 // the removed root that this session destroys
	unapplied       string                 // see scoping.Removal.Unapplied
	survey          bool                   // see Survey
	oldCheckoutName bool                   // do not name worktrees after the repository; see checkOldCheckoutName
}

// PlanMembers plans the selected components with the current outputs. A member's failure is recorded in the change set,
// and is not returned as an error.
func PlanMembers(ctx context.Context, st *stage.Stage, in PlanInput) (*PlanSet, error) {
	s, err := NewSession(ctx, st, in, nil)
	if err != nil {
		return nil, err
	}
	selection, warnings, err := s.in.selector().Select(ctx)
	if err != nil {
		return nil, err
	}
	undeclared, err := s.in.selector().CheckUndeclared(ctx)
	if err != nil {
		return nil, err
	}
	return s.plan(ctx, selection, append(undeclared, warnings...))
}

func (s *Session) plan(ctx context.Context, selection graph.Selection, warnings []string) (*PlanSet, error) {
	s, err := s.Open(ctx, stage.ForPlan)
	if err != nil {
		return nil, err
	}
	p := &planner{Session: s, outputs: s.Outputs(), alone: map[stepref.ID]*member{}}
	in := s.in
	selection.Waves = selecting.FilterWaves(selection.Waves, p.planned)
	if err := uniqueNames(p.newMembers(selection.Order())); err != nil {
		return nil, err
	}
	fanOut, err := graph.FanOutDigest(in.Project.Components, selection, nil)
	if err != nil {
		return nil, err
	}
	groups, members, err := p.planShared(ctx, selection)
	if err != nil {
		return nil, err
	}
	if err := p.skipPassed(members); err != nil {
		return nil, err
	}
	if len(groups.plans) > 0 {
		selection.Waves = groups.Waves
	}
	notices, err := p.checkStates(ctx, members)
	if err != nil {
		return nil, err
	}
	for _, m := range members {
		if err := bindMove(in.scope, m); err != nil {
			return nil, err
		}
	}
	set, err := p.compose(members)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(p.addSources(ctx, set, members), p.addChangedInputs(ctx, members)); err != nil {
		return nil, err
	}
	set.Selection = selection
	set.FanOut = fanOut
	set.Groups = groups.plans
	set.Fallbacks = groups.Fallbacks
	set.StateChanges = notices
	set.Warnings = slices.Concat(notices, p.destroyWarnings(members), warnings)
	set.Upstream = p.upstreamMembers(selection.Order())
	set.Reads = p.outputReads(members)
	set.adopted, err = p.adopted(ctx, members)
	if err != nil {
		return nil, err
	}
	return set, errors.Join(p.addUnreviewed(ctx, set, members), p.addRuleChanges(set, members))
}

// planner makes the plans of one PlanSet.
type planner struct {
	*Session
	outputs *Outputs
	// current is the planner of the new commit, while this one plans a destroy with the code of an earlier commit.
	current *planner

	alone  map[stepref.ID]*member // planned outside a group
	ending sync.Once
}

func (p *planner) newMembers(components []string) (members []*member) {
	for _, name := range components {
		for _, ref := range stepref.Members(p.components[name]) {
			members = append(members, newMember(ref))
		}
	}
	return members
}

// readOutputs reads the outputs that some components need. It runs before any plan, because reading and planning use
// the same worktrees.
func (p *planner) readOutputs(ctx context.Context, components []string) {
	p.outputs.of(ctx, readBy(p.components, components...)...)
	parallel.Each(p.Parallel(), p.newMembers(components), func(m *member) { p.outputs.forStep(ctx, m.Ref) })
}

// planAll concurrently plans the steps that are in no group and have no plan yet. A worktree exists only while its step
// is planned, unless an apply follows.
func (p *planner) planAll(ctx context.Context, order []string, grouped map[string]*member) []*member {
	var all, due, together []*member
	for _, name := range order {
		for _, ref := range stepref.Members(p.components[name]) {
			name := ref.Member()
			switch m := grouped[name]; {
			case m != nil:
				together = append(together, m)
			case !p.in.plans(name):
			default:
				of := ref.ID()
				if p.alone[of] == nil {
					p.alone[of] = newMember(ref)
					due = append(due, p.alone[of])
				}
				all = append(all, p.alone[of])
			}
		}
	}
	p.countDown(due)
	parallel.Each(p.Parallel(), due, func(m *member) {
		defer m.onPlanned()
		p.Progress("planning " + m.name)
		err := p.planStep(ctx, m)
		if err == nil && len(m.planned.Unknown) > 0 {
			if err = p.hole(m); err == nil && p.in.Only == nil { // with Only, the first plan has located the state
				err = p.locateState(ctx, m)
			}
		}
		if !p.in.KeepTrees {
			p.in.trees.remove(m.name)
		}
		if err != nil {
			p.fail(ctx, m, err)
			return
		}
		p.Progress("planned " + m.name)
	})
	return append(all, together...)
}

// countDown arranges for in.Ending to be called once, when every member has been planned for the first time.
func (p *planner) countDown(members []*member) {
	var left atomic.Int64
	left.Store(int64(len(members)))
	for _, m := range members {
		m.onPlanned = sync.OnceFunc(func() {
			if left.Add(-1) == 0 && p.in.Ending != nil {
				p.ending.Do(p.in.Ending)
			}
		})
	}
}

// fail records why a member failed to plan.
func (p *planner) fail(ctx context.Context, m *member, err error) {
	m.planned.Error = p.Words(ctx, err)
	m.planned.Cause = err
	m.part = failedPart(m.name, m.planned.Error)
	p.Progress("planning " + m.name + " failed")
}

// compose combines planned members into a set. It leaves the source hashes to addSources.
func (p *planner) compose(members []*member) (*PlanSet, error) {
	set := &PlanSet{Members: map[string]*PlannedMember{}, DependsOn: map[string][]string{}, Positions: map[string]project.Position{}, dir: p.in.RunDir}
	set.renamed = p.Left.Renamed
	orders := graph.Orders(p.in.Project.Components)
	parts := make([]changeset.Part, 0, len(members))
	for _, m := range members {
		unit := m.Unit()
		unit.Order = orders[m.Component.Name]
		unit.Group = m.planned.Group
		m.planned.Planned.Details.Unchecked = p.unchecked(m)
		if !m.elsewhere && !m.planned.Planned.Reused { // those plans are masked already, and masking twice changes the hashes
			m.planned.Planned.Evidence = m.planned.Planned.Evidence.Masked(guards.LooksSecret, redact.Replace)
		}
		p.noteUncomparable(&m.planned.Planned)
		p.AddVarying(m.name, m.planned)
		earliest := set.started.IsZero() || m.started.Before(set.started)
		if m.elsewhere && earliest {
			set.started = m.started
		}
		set.Members[m.name] = m.planned
		set.Positions[m.name] = m.Position()
		set.Units = append(set.Units, unit)
		parts = append(parts, m.part)
		set.DependsOn[m.Component.Name] = m.Component.Dependencies()
	}
	var err error
	set.Document, err = changeset.Compose(parts, p.Version)
	return set, err
}

// plans reports whether a member is to be planned.
func (in PlanInput) plans(member string) bool {
	return in.Only == nil || slices.Contains(in.Only, member)
}

// planned reports whether a component has a step to plan.
func (p *planner) planned(component string) bool {
	return slices.ContainsFunc(stepref.Members(p.components[component]), func(ref stepref.Ref) bool { return p.in.plans(ref.Member()) })
}

// upstreamMembers returns the members of the other components that the given ones depend on, directly or not.
func (p *planner) upstreamMembers(components []string) (members []string) {
	for _, name := range p.Scope.WithDependencies(components)[len(components):] {
		if c := p.components[name]; c != nil {
			for _, ref := range stepref.Members(c) {
				members = append(members, ref.Member())
			}
		}
	}
	return members
}

// destroysInstance reports whether the session destroys a pull request environment.
func (in PlanInput) destroysInstance() bool { return in.instance != nil && in.instance.Destroy }

// needsApproval reports whether the plans are for a pull request or an apply, in a declared environment.
func (in PlanInput) needsApproval() bool {
	pullOrApply := in.Onto != "" || in.KeepTrees
	return in.Env.DeclaredAt != "" && pullOrApply
}
