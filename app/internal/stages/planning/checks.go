package planning

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/statecheck"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

func uniqueNames(members []*member) error {
	seen := map[string]*member{}
	for _, m := range members {
		other := seen[m.name]
		seen[m.name] = m
		if other == nil {
			continue
		}
		for _, one := range []*member{m, other} {
			if !one.IsGate() && one.Step().RootOf() == "" {
				return scanning.NameTakenError(one.Ref)
			}
		}
		return repository.Refusef("%s:%d: two steps plan member %q; give each step a root of its own", m.Step().File, m.Step().Line, m.name)
	}
	return nil
}

// checkStep refuses a step that cannot be planned with any input values.
func (s *Session) checkStep(ref stepref.Ref) error {
	_, err := s.in.kindOf(ref.Step())
	err = cmp.Or(err, s.checkCommands(ref))
	if inputs := s.Scope.Steps[ref.ID()]; err == nil && inputs != nil {
		return inputs.Err
	}
	return cmp.Or(err, s.Scope.UnitErrs[ref.Step().RootOf()], s.checkExclude(ref.Step().RootOf()))
}

// CheckRunnable refuses components that cannot run completely, before any of them starts.
func (s *Session) CheckRunnable(names []string) error {
	for _, name := range names {
		c := s.components[name]
		switch {
		case c == nil:
			return repository.Refusef("component %q is not declared at %s; declared: %s", name, project.Short(s.in.Checkout.Commit), strings.Join(slices.Sorted(maps.Keys(s.components)), ", "))
		case c.Excluded != "":
			return &repository.Refusal{Message: c.Excluded}
		case s.Scope.Conflicts[name] != nil:
			return s.Scope.Conflicts[name]
		}
		for _, step := range c.OnFailure(c.Steps()...) {
			if !step.IsCommand() {
				return repository.Refusef(`%s:%d: component %s has an onFailure, which is not supported for this kind of step; use a "command" step, or remove it`, step.File, step.Line, name)
			}
		}
		for i, step := range c.WithRollback().Steps() {
			switch ref := (stepref.Ref{Component: c, Index: i}); {
			case step.Gate == nil && s.checkStep(ref) != nil:
				return s.checkStep(ref)
			case step.Gate != nil && ref.IsRollback():
				return repository.Refusef("%s:%d: a rollback cannot wait at a gate; remove the step", step.File, step.Line)
			}
		}
	}
	return nil
}

// refuseUndeclared refuses a read of an output that the upstream's code does not declare. Its state may still have a
// value, but would lose it at the next apply.
func (p *planner) refuseUndeclared(m *member) error {
	for _, read := range m.OutputReads() {
		from := p.components[read.Component]
		if from == nil || read.State != "" {
			continue
		}
		name, _, _ := strings.Cut(read.Output, ".")
		if declared, understood := p.declares(from, name); understood && !declared {
			return repository.Refusef("%s:%d: %s reads the output %q of %s, which does not declare it; declare it there or correct the name", m.Step().File, read.Line, m.name, name, read.Component)
		}
	}
	return nil
}

// declares reports whether a component declares an output. understood is false if one of its steps cannot be parsed.
func (p *planner) declares(c *project.Component, output string) (declared, understood bool) {
	understood = true
	for _, step := range c.Steps() {
		root, ok := p.in.Project.Roots[step.RootOf()]
		switch {
		case step.Gate != nil, step.IsCommand():
		case !ok:
			understood = false
		default:
			names, err := p.in.declaredOutputs(p.driver, root)
			_, has := names[output]
			understood = understood && err == nil
			declared = declared || has
		}
	}
	return declared, understood
}

// locateState finds the state of a root that has no plan yet, so that sharing it with another
// root is refused before anything applies.
func (p *planner) locateState(ctx context.Context, m *member) error {
	if m.Step().RootOf() == "" || p.outputs.cannotEvaluate(ctx, m.name) {
		return nil
	}
	_, target, done, err := p.bind(ctx, m.Ref, nil)
	defer done()
	if err != nil {
		return err
	}
	target.Upstream = p.outputs.ofUnitDependencies(ctx, m.name)
	defer p.in.trees.remove(m.name) // no plan is saved in this worktree
	return runctl.Read(ctx, func(ctx context.Context) (err error) {
		m.planned.Planned.State, err = p.driver.Place(ctx, target)
		return err
	})
}

// refuseSharedStates fails members that share a state, since each would destroy the other's
// resources.
func (p *planner) refuseSharedStates(ctx context.Context, members []*member) {
	var taken statecheck.Owners
	named := map[string]*member{}
	for _, m := range members {
		if m.planned.RemovedAt != "" { // package statecheck checks removed roots
			continue
		}
		m.knownState = cmp.Or(m.planned.Planned.State, m.knownState)
		other := taken.Claim(m.name, m.planned.Planned.State)
		if other == "" {
			named[m.name] = m
			continue
		}
		for _, both := range []*member{named[other], m} {
			both.planned.Planned = engine.Planned{}
			p.fail(ctx, both, statecheck.SharedStateError(other, m.name))
		}
	}
}
