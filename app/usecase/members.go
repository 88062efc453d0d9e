package usecase

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// PlanInput is one project of one checkout, to be planned into one env.
type PlanInput struct {
	Site     *Site
	Checkout *Checkout
	Project  project.Project
	Env      project.Env
	// Envs are all declared environments. Nil means that Env is the only one.
	Envs []project.Env
	// Base and Head bound the change: what differs between them selects the
	// components.
	Base, Head string
	// Tried are commits between the two whose apply did not finish. What they changed may
	// stand, so that what differs from one of them is part of the change, too.
	Tried []string
	// Only are the members to plan, of those the change selects; nil is all.
	Only []string
	// WaveByWave: each wave is planned after the one before it applied, so nothing is
	// planned together.
	WaveByWave bool
	// Applied are components that an earlier apply of the commit applied: a group is of
	// the others, and reads what stands of these.
	Applied []string
	// Gated: the gates of components are asked by who applies. A step that is one is no
	// member then, but of a component that has nothing else.
	Gated bool
	// Paths keep a pull request that touches none of them from being planned;
	// empty means every path (x-bot.plan.paths).
	Paths    []string
	RunDir   string
	Progress func(line string) // nil for none
	// Ending is called when the last plan is made and has only to be read; it does not
	// block. nil for nobody.
	Ending func()

	// Open are members that are not planned, and whose outputs are not read.
	Open openGroups

	scope  *scope
	trees  *trees
	keeper engine.Keeper
	apart  []project.Root // declared roots whose states must stay as they are
	// KeepTrees leaves the members' worktrees for an apply to take over what the
	// plans wrote; they go with RunDir.
	KeepTrees bool

	planOnly      bool // no apply follows
	differingVars []string
}

// PlanMembers plans every selected component against the outputs standing now.
// Nothing here fails a plan as a whole but a broken graph or a clone that can't
// be read: what goes wrong with one member is that member's failure, said in
// the document.
func (st *Stage) PlanMembers(ctx context.Context, in PlanInput) (*PlanSet, error) {
	if err := in.resolve(ctx); err != nil {
		return nil, err
	}
	selection, warnings, err := in.selectComponents(ctx)
	if err != nil {
		return nil, err
	}
	credentials, err := st.Credentials.For(ctx, in.Site.Repo, in.Env.Name, ForPlan)
	if err != nil {
		return nil, fmt.Errorf("plan credentials of env %s: %w", in.Env.Name, err)
	}
	driver, err := st.driverOf(ctx, in.Site.Repo, in.Env.Name, in.Project, ForPlan)
	if err != nil {
		return nil, err
	}
	if in.trees, err = st.newTrees(in.Checkout, driver, in.RunDir, "planning"); err != nil {
		return nil, err
	}
	in.keeper = st.keeper(in)
	in.planOnly, in.differingVars = !in.KeepTrees, st.differingVars(ctx, in, credentials)
	p := &planner{Stage: st, in: in, driver: driver, credentials: credentials, components: map[string]*project.Component{}, alone: map[stepID]*member{}}
	for _, c := range in.Project.Components {
		p.components[c.Name] = c
	}
	selection.Waves = keep(selection.Waves, p.planned)
	order := selection.Order()
	p.readUpstreams(ctx, order)
	fanOut, err := graph.FanOutDigest(in.Project.Components, selection, nil)
	if err != nil {
		return nil, err
	}
	groups, members, err := p.planSelection(ctx, selection)
	if err != nil {
		return nil, err
	}
	if len(groups.plans) > 0 {
		selection.Waves = groups.Waves
	}
	set, err := p.compose(ctx, selection, members)
	if err != nil {
		return nil, err
	}
	set.FanOut, set.Groups, set.Fallbacks = fanOut, groups.plans, groups.Fallbacks
	set.Warnings = append(set.Warnings, warnings...)
	if in.KeepTrees {
		set.Trees = in.trees.dir
	}
	return set, nil
}

// planner is the state of one PlanMembers call.
type planner struct {
	*Stage
	in          PlanInput
	driver      Driver
	credentials []string
	components  map[string]*project.Component

	outputs   map[string]outputs // by component
	outputErr map[string]error

	alone  map[stepID]*member // of no group, that were planned
	ending sync.Once
}

// stepID is one step of a component.
type stepID struct {
	component string
	index     int
}

// member is one step on its way to a change-set member.
type member struct {
	name      string
	component *project.Component
	step      project.Step
	index     int
	planned   *PlannedMember
	part      changeset.Part
	made      func() // called once its plan is made, or it has none; any number of times
	rejected  bool   // the planner ran and failed
}

// outputReads are the outputs that the step reads.
func (m *member) outputReads() []project.Read {
	return slices.DeleteFunc(m.component.Reads(), func(r project.Read) bool { return r.Step != m.index })
}

// planAll plans every step of the selection that is in no group and was not planned
// yet, as many at one time as the driver works on: the files of the others are not
// made yet, or gone.
func (p *planner) planAll(ctx context.Context, order []string, grouped map[string]*member) []*member {
	var all, due, together []*member
	for _, name := range order {
		c := p.components[name]
		for i, step := range c.Steps() {
			name := memberName(c, step)
			switch m := grouped[name]; {
			case m != nil:
				together = append(together, m)
			case !p.in.plans(name) || p.in.isAsked(c, i):
			default:
				of := stepID{c.Name, i}
				if p.alone[of] == nil {
					p.alone[of] = &member{component: c, step: step, index: i, name: name}
					due = append(due, p.alone[of])
				}
				all = append(all, p.alone[of])
			}
		}
	}
	p.countDown(due)
	each(p.driver.Parallel(), due, func(m *member) {
		defer m.made()
		m.planned = &PlannedMember{Component: m.component.Name, Step: m.index}
		p.progress("planning %s", m.name)
		err := p.planStep(ctx, m)
		if !p.in.KeepTrees {
			p.in.trees.drop(m.name)
		}
		if err != nil {
			p.fail(ctx, m, err)
			return
		}
		p.progress("planned %s", m.name)
	})
	return append(all, together...)
}

// countDown has the last of the members whose plan is made tell whoever waits for
// that, the first time: what is planned once more then is seldom much.
func (p *planner) countDown(members []*member) {
	var left atomic.Int64
	left.Store(int64(len(members)))
	for _, m := range members {
		m.made = sync.OnceFunc(func() {
			if left.Add(-1) == 0 && p.in.Ending != nil {
				p.ending.Do(p.in.Ending)
			}
		})
	}
}

// fail says in the document that a member could not be planned, and why.
func (p *planner) fail(ctx context.Context, m *member, err error) {
	m.planned.Error, m.planned.cause = p.Words(ctx, err), err
	m.part = failedPart(m.name, m.planned.Error)
	p.progress("planning %s failed", m.name)
}

func (p *planner) planStep(ctx context.Context, m *member) error {
	switch {
	case m.step.Gate != nil && p.in.Gated:
		return p.planGates(m)
	case m.step.RootOf() == "":
		return refuseStep(m.step)
	}
	if err := p.in.Open.of(m.name); err != nil {
		return err
	}
	for _, read := range m.outputReads() {
		if err := p.outputErr[read.Component]; blocksRead(read, err) {
			return err
		}
	}
	if err := p.refuseUndeclared(m); err != nil {
		return err
	}
	values, unresolved, err := project.Resolve(m.step, project.Inputs{
		Outputs: plainValues(p.outputs), Env: p.in.Env.Name, Vars: p.in.Env.Vars,
	})
	if err != nil {
		return err
	}
	for _, read := range unresolved {
		if read.Source == project.FromEnv {
			return Refusef("%s:%d: $env.%s has no value; declare it in x-bot.envs[].vars of env %s", m.step.File, read.Line, read.Output, p.in.Env.Name)
		}
	}
	if len(unresolved) > 0 {
		m.planned.Unknown = unresolved
		if m.part, err = p.hole(m, unresolved); err == nil {
			err = p.placeHole(ctx, m)
		}
		return err
	}
	m.planned.Reads = p.reads(m)
	target, err := p.in.target(m.step, values, p.credentials)
	if err != nil {
		return err
	}
	target.Secrets, target.Made = p.in.scope.secrets(m, p.outputs), m.made
	planned, err := p.driver.Plan(ctx, target, func(string) {})
	if err != nil {
		_, m.rejected = errors.AsType[*engine.Told](err)
		return err
	}
	planned.Target = engine.Target{} // its credentials and values are not kept with the plan
	m.planned.Planned, m.part = planned, planned.Part
	return nil
}

// reads lists what the step was resolved with, for the apply to compare.
func (p *planner) reads(m *member) []run.InputRead {
	var out []run.InputRead
	for _, read := range m.outputReads() {
		value, sensitive := lookup(p.outputs[read.Component], read.Output)
		switch {
		case read.State == "":
			out = append(out, run.PlannedRead(read.Component, read.Output, value, sensitive))
		case p.outputErr[read.Component] == nil:
			out = append(out, run.StateRead(read.Component, read.Output, value, sensitive))
		}
	}
	return out
}

func (p *planner) progress(format string, args ...any) {
	if p.in.Progress != nil {
		p.in.Progress(fmt.Sprintf(format, args...))
	}
}

func (p *planner) compose(ctx context.Context, selection graph.Selection, members []*member) (*PlanSet, error) {
	set := &PlanSet{Selection: selection, Sources: map[string]string{}, Members: map[string]*PlannedMember{}, DependsOn: map[string][]string{}}
	parts := make([]changeset.Part, 0, len(members))
	for _, m := range members {
		if _, twice := set.Members[m.name]; twice {
			return nil, Refusef("two steps plan member %q; give each step a root of its own", m.name)
		}
		if err := p.in.scope.bindMove(m); err != nil {
			return nil, err
		}
		set.Members[m.name] = m.planned
		parts = append(parts, m.part)
		set.Units = append(set.Units, run.Unit{Member: m.name, Component: m.component.Name, Phase: m.component.PhaseOf(m.index), Step: m.step.Kind, Group: m.planned.Group})
		set.DependsOn[m.component.Name] = m.component.Dependencies()
	}
	doc, err := changeset.Compose(parts, p.Version)
	if err != nil {
		return nil, err
	}
	set.Document = doc
	hashes, err := p.sources(ctx, members)
	if err != nil {
		return nil, err
	}
	set.Sources, set.SourcesV1 = hashes.current, hashes.v1
	return set, nil
}

// plans tells whether a member of the selection is to be planned.
func (in PlanInput) plans(member string) bool {
	return in.Only == nil || slices.Contains(in.Only, member)
}

// planned tells whether a component has a step that is to be planned.
func (p *planner) planned(component string) bool {
	c := p.components[component]
	return slices.ContainsFunc(c.Steps(), func(s project.Step) bool { return p.in.plans(memberName(c, s)) })
}
