package planning

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds/leftovers"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/project"
)

// leftStep is a removed step whose resources stay. why follows its name in a notice.
type leftStep struct {
	placedStep

	why string
}

// droppedSteps returns the steps without a state that the environment had in before, and no longer has.
func (in PlanInput) droppedSteps(before *scanned) (dropped []placedStep) {
	then := stepsAt(before.checkout, in.Project.Member, in.Env)
	now := stepsAt(in.Checkout, in.Project.Member, in.Env)
	_, hasEnv := envAt(in.Checkout, in.Env)
	for _, name := range slices.Sorted(maps.Keys(then)) {
		_, stays := then[name].in(now)
		if !hasEnv { // it may be renamed
			stays = hasComponentStep(in.Checkout, in.Project.Member, then[name].StepRef)
		}
		if !stays {
			dropped = append(dropped, then[name])
		}
	}
	return dropped
}

// in finds the step among those of another commit.
func (at placedStep) in(steps map[string]placedStep) (_ placedStep, found bool) {
	same, found := steps[at.Member()]
	return same, found && same.Step().Kind == at.Step().Kind
}

// findRemovedSteps is findRemovals for the steps without a state. onto is nil unless a pull request is planned.
func (s *Session) findRemovedSteps(ctx context.Context, past progress, commits []string, onto *scanned) error {
	in := s.in
	found := map[string]bool{}
	for i, commit := range commits {
		before := in.scope.earlier[commit]
		if before == nil {
			continue
		}
		for _, at := range in.droppedSteps(before) {
			if found[at.Member()] || !past.mayHaveRun(at.Member(), commits, i) {
				continue
			}
			found[at.Member()] = true
			if err := s.removeStep(ctx, before, at, past.states[at.Member()].Destroyed); err != nil {
				return err
			}
		}
	}
	if onto == nil {
		return nil
	}
	for _, at := range in.droppedSteps(onto) {
		if !found[at.Member()] {
			in.scope.notices = append(in.scope.notices, fmt.Sprintf("step %s is removed before environment %s has applied it, so this plan deletes nothing", at.Member(), in.Env.Name))
		}
	}
	return nil
}

// followStep traces a step of before through the later landings. last is its newest declaration.
func (in PlanInput) followStep(ctx context.Context, before *scanned, step placedStep) (t trail, last placedStep, _ error) {
	t = trail{name: step.Member(), at: before}
	last = step
	landings, err := in.landingsSince(ctx, before.checkout.Commit)
	if err != nil {
		return t, last, err
	}
	inputs := before.steps[step.id()].files
	for _, l := range landings {
		files := slices.DeleteFunc(slices.Clone(l.files), func(file string) bool { return !inputs.Touched([]string{file}) })
		if len(files) == 0 && !slices.ContainsFunc(l.files, in.scope.declares) {
			continue
		}
		at, err := in.scanAt(ctx, l.commit)
		if err != nil {
			return t, last, err
		} else if at == nil {
			continue
		}
		same, found := step.in(stepsAt(at.checkout, in.Project.Member, in.Env))
		if !found {
			t.gone = true
			t.abandoned = t.abandoned || at.project.Abandons(t.name)
			continue
		}
		if t.gone || len(files) > 0 {
			t = trail{name: t.name, at: at, files: lists.Union(t.files, files)}
		}
		last = same
		inputs = at.steps[same.id()].files
	}
	t.abandoned = t.abandoned || in.scope.project.Abandons(t.name)
	return t, last, nil
}

// removeStep adds a component that destroys a removed step, or notes why its resources stay.
func (s *Session) removeStep(ctx context.Context, before *scanned, at placedStep, destroyed bool) error {
	t, last, err := s.in.followStep(ctx, before, at)
	if err != nil || s.in.Onto != "" && t.gone { // an earlier pull request has removed it
		return err
	}
	if why := s.whyStepStays(t, last); why != "" {
		s.in.scope.leftSteps = append(s.in.scope.leftSteps, leftStep{at, why})
		return nil
	}
	old, err := s.sessionAt(ctx, before)
	if err != nil {
		return err
	}
	c := old.components[at.Component.Name]
	r := &removal{component: c.Name, kind: at.Step().Kind, old: old, step: StepRef{c, at.Index}, destroyed: destroyed, undecided: last.undecided()}
	if t.at != before {
		r.unapplied = t.at.checkout.Commit
	}
	switch _, hasEnv := envAt(s.in.Checkout, s.in.Env); {
	case !hasEnv:
		r.err = failure.Refusef("its environment is removed too; keep or restore the environment until the removal has applied")
	case c.Disabled:
		r.err = failure.Refusef("at %s it was disabled, so those files may never have applied; restore and apply it first", project.Short(before.checkout.Commit))
	case !destroyed:
		r.err = s.in.checkProtection(ctx, before, t)
	}
	return s.addRemoval(r, project.Root{Name: at.Member(), File: at.Step().File, Line: at.Step().Line, Order: c.Order}, c)
}

// whyStepStays returns "" for a removed step that is to be destroyed.
func (s *Session) whyStepStays(t trail, last placedStep) string {
	if hasComponentStep(s.in.Checkout, s.in.Project.Member, last.StepRef) {
		return "is no longer in environment " + s.in.Env.Name
	}
	hasName := func(c *project.Component) bool {
		return c.Excluded == "" && slices.ContainsFunc(MembersOf(c), func(ref StepRef) bool { return ref.Member() == t.name })
	}
	switch {
	case s.in.Project.Roots[t.name].Name != "", slices.ContainsFunc(s.in.Project.Components, hasName):
		return "is removed and another step or root has its name"
	case t.abandoned:
		return "is removed and listed in terraform.abandon"
	case s.listerOf(last.Step()) == nil:
		return "is removed"
	case !last.prunes() && !last.undecided():
		return "is removed and " + leftovers.NoDelete
	}
	return ""
}

// asStep turns the last step of a removal's component into one of another kind.
func asStep(c *project.Component, kind, member string) {
	steps := c.Deploy[0].Steps
	step := &steps[len(steps)-1]
	step.Kind = kind
	step.Input = &project.Node{Kind: project.Object, Fields: []project.Field{
		{Name: "kind", Value: &project.Node{Kind: project.String, Text: kind}},
		{Name: "stack", Value: &project.Node{Kind: project.String, Text: member}},
	}}
}
