package removals

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/deployed"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// LeftStep is a removed step whose resources stay in place. Why is the text that follows its name in a notice.
type LeftStep struct {
	scanning.PlacedStep

	Why string
}

// droppedSteps returns the steps without a Terraform state that the environment had at an earlier commit, and no longer
// has.
func (f *finder) droppedSteps(before *scanning.Scan) (dropped []scanning.PlacedStep) {
	then := scanning.StepsAt(before.Checkout, f.scope.Project.ProjectName, f.scope.Env)
	now := scanning.StepsAt(f.scope.Checkout, f.scope.Project.ProjectName, f.scope.Env)
	_, hasEnv := scanning.EnvAt(f.scope.Checkout, f.scope.Env)
	for _, name := range slices.Sorted(maps.Keys(then)) {
		_, stays := then[name].FindIn(now)
		if !hasEnv { // the environment may have been renamed, so look in all of them
			stays = scanning.HasComponentStep(f.scope.Checkout, f.scope.Project.ProjectName, then[name].Ref)
		}
		if !stays {
			dropped = append(dropped, then[name])
		}
	}
	return dropped
}

// findRemovedSteps handles the removed steps that have no Terraform state. onto is the pull request's base, and nil in
// an apply.
func (f *finder) findRemovedSteps(ctx context.Context, past deployed.Progress, commits []string, onto *scanning.Scan) error {
	found := map[string]bool{}
	for i, commit := range commits {
		before, _ := f.scope.Scanner.Cached(commit)
		if before == nil {
			continue
		}
		for _, at := range f.droppedSteps(before) {
			if found[at.Member()] || !past.MayHaveRun(at.Member(), commits, i) {
				continue
			}
			found[at.Member()] = true
			if err := f.removeStep(ctx, before, at, past.States[at.Member()].Destroyed); err != nil {
				return err
			}
		}
	}
	if onto == nil {
		return nil
	}
	for _, at := range f.droppedSteps(onto) {
		if !found[at.Member()] {
			f.left.Notices = append(f.left.Notices, fmt.Sprintf("step %s is removed before environment %s has applied it, so this plan deletes nothing", at.Member(), f.scope.Env.Name))
		}
	}
	return nil
}

// followStep traces a step of an earlier commit through the later merges. last is its newest declaration.
func (f *finder) followStep(ctx context.Context, before *scanning.Scan, step scanning.PlacedStep) (t trail, last scanning.PlacedStep, _ error) {
	t = trail{name: step.Member(), at: before}
	last = step
	landings, err := f.scope.History.LandingsSince(ctx, before.Checkout.Commit)
	if err != nil {
		return t, last, err
	}
	inputs := before.Steps[step.ID()].Files
	for _, l := range landings {
		files := slices.DeleteFunc(slices.Clone(l.Files), func(file string) bool { return !inputs.Touched([]string{file}) })
		if len(files) == 0 && !slices.ContainsFunc(l.Files, f.scope.IsDeclaration) {
			continue
		}
		at, err := f.scope.Scanner.At(ctx, l.Commit)
		if err != nil {
			return t, last, err
		} else if at == nil {
			continue
		}
		same, found := step.FindIn(scanning.StepsAt(at.Checkout, f.scope.Project.ProjectName, f.scope.Env))
		if !found {
			t.gone = true
			t.abandoned = t.abandoned || at.Project.Abandons(t.name)
			continue
		}
		if t.gone || len(files) > 0 {
			t = trail{name: t.name, at: at, files: lists.Union(t.files, files)}
		}
		last = same
		inputs = at.Steps[same.ID()].Files
	}
	t.abandoned = t.abandoned || f.scope.Project.Abandons(t.name)
	return t, last, nil
}

// removeStep adds a component that destroys a removed step, or notes why its resources stay.
func (f *finder) removeStep(ctx context.Context, before *scanning.Scan, at scanning.PlacedStep, destroyed bool) error {
	t, last, err := f.followStep(ctx, before, at)
	removedByEarlierMerge := f.scope.Onto != "" && t.gone
	if err != nil || removedByEarlierMerge {
		return err
	}
	if why := f.whyStepStays(t, last); why != "" {
		f.left.Steps = append(f.left.Steps, LeftStep{at, why})
		return nil
	}
	old, err := f.scope.At(ctx, before)
	if err != nil {
		return err
	}
	c := old.Components[at.Component.Name]
	r := &scoping.Removal{Component: c.Name, Kind: at.Step().Kind, Old: old, Step: stepref.Ref{Component: c, Index: at.Index}, Destroyed: destroyed, Undecided: last.Undecided()}
	if t.at != before {
		r.Unapplied = t.at.Checkout.Commit
	}
	switch _, hasEnv := scanning.EnvAt(f.scope.Checkout, f.scope.Env); {
	case !hasEnv:
		r.Err = repository.Refusef("its environment is removed too; keep or restore the environment until the removal has applied")
	case c.Disabled:
		r.Err = repository.Refusef("at %s it was disabled, so those files may never have applied; restore and apply it first", project.Short(before.Checkout.Commit))
	case !destroyed:
		r.Err = f.checkProtection(ctx, before, t)
	}
	return f.scope.AddRemoval(r, project.Root{Name: at.Member(), File: at.Step().File, Line: at.Step().Line, Order: c.Order}, c)
}

// whyStepStays returns why the resources of a removed step stay in place, or "" if they are to be destroyed.
func (f *finder) whyStepStays(t trail, last scanning.PlacedStep) string {
	if scanning.HasComponentStep(f.scope.Checkout, f.scope.Project.ProjectName, last.Ref) {
		return "is no longer in environment " + f.scope.Env.Name
	}
	hasName := func(c *project.Component) bool {
		return c.Excluded == "" && slices.ContainsFunc(stepref.Members(c), func(ref stepref.Ref) bool { return ref.Member() == t.name })
	}
	switch {
	case f.scope.Linked.Roots[t.name].Name != "", slices.ContainsFunc(f.scope.Linked.Components, hasName):
		return "is removed and another step or root has its name"
	case t.abandoned:
		return "is removed and listed in terraform.abandon"
	case !f.canDestroy(last.Step()):
		return "is removed"
	case !last.Prunes() && !last.Undecided():
		return "is removed and " + kinds.NoDelete
	}
	return ""
}
