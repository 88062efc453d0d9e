package planning

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// withEarlier adds to the target of a step without a Terraform state what the step has deployed before, and what other
// steps declare. Its driver needs both to decide which resources to delete.
func (p *planner) withEarlier(ctx context.Context, m *member, target engine.Target) (kinds.StepToPlan, error) {
	now := cmp.Or(p.current, p)
	step := kinds.StepToPlan{Target: target}
	if !stepref.IsStateless(m.Ref) || p.in.instance != nil || p.Scope.Steps[m.ID()] == nil {
		return step, nil
	}
	step.Target.Followed = slices.ContainsFunc(now.in.Envs, func(env project.Env) bool { return slices.Contains(env.After, now.in.Env.Name) })
	step.Lister = listerOf(p.Stage, m.Step())
	if step.Lister == nil {
		return step, nil
	}
	runs, err := now.Scope.History.StepRuns(ctx, m.name)
	if err != nil {
		return step, err
	}
	step.Target.Claimed = now.claimedByOthers(step.Lister, target, runs.Applied)
	commits := lists.Without(append([]string{runs.Applied}, runs.Started...), []string{""})
	for _, commit := range commits {
		version, err := p.versionAt(ctx, m, target, commit)
		if err != nil {
			return step, err
		}
		if version.problem != "" {
			m.notices = lists.Union(m.notices, []string{kinds.UnreadableNotice(m.name, commit, version.problem)})
		} else if version.found {
			version.Unfinished = commit != runs.Applied
			step.Target.Earlier = append(step.Target.Earlier, version.EarlierStep)
		}
	}
	step.Merged = now.in.Onto == ""
	step.Pending, err = p.unappliedVersions(ctx, m, target, runs.Applied, commits)
	return step, err
}

// unappliedVersions returns the versions of a step that were merged but never applied. One of them may have taken over
// a resource from another step.
func (p *planner) unappliedVersions(ctx context.Context, m *member, target engine.Target, applied string, started []string) (versions []engine.Target, _ error) {
	in := cmp.Or(p.current, p).in
	commits := []string{in.Onto}
	if in.Onto == "" {
		passed, err := in.scope.History.PassedSince(ctx, applied)
		if err != nil {
			return nil, err
		}
		commits = nil
		for _, l := range passed {
			if p.Scope.Steps[m.ID()].Files.Touched(l.Files) || slices.ContainsFunc(l.Files, in.scope.IsDeclaration) {
				commits = append(commits, l.Commit)
			}
		}
	}
	for _, commit := range lists.Without(commits, started) {
		// Ignore an error in the old version, because the planned commit may be its fix.
		if version, err := p.versionAt(ctx, m, target, commit); err == nil && version.found && !version.Same {
			versions = append(versions, version.Target)
		}
	}
	return versions, ctx.Err()
}

// version is a step as another commit declares it, or the reason why that cannot be used.
type version struct {
	engine.EarlierStep

	found   bool
	problem string
}

// versionAt returns a step as another commit declares it. It checks the commit out only if the step may differ there.
func (p *planner) versionAt(ctx context.Context, m *member, target engine.Target, commit string) (version, error) {
	now := cmp.Or(p.current, p)
	files, err := now.Scope.History.ChangedBetween(ctx, commit, p.in.Checkout.Commit)
	if errors.Is(err, git.ErrUnknownRevision) {
		return version{problem: "this clone does not have that commit"}, nil
	} else if err != nil {
		return version{}, err
	}
	target.Destroy = false
	touched := p.Scope.Steps[m.ID()].Files.Touched(files)
	if !touched && !slices.ContainsFunc(files, p.Scope.IsDeclaration) {
		return version{EarlierStep: engine.EarlierStep{Target: target, Commit: commit, Same: true}, found: true}, nil
	}
	checkout, err := now.Scope.History.CheckoutAt(ctx, commit)
	at, found := scanning.StepsAt(checkout, now.in.Project.ProjectName, now.in.Env)[m.name]
	switch {
	case repository.ForUser(err) != nil: // such as a submodule that is gone
		return version{problem: repository.ForUser(err).Error()}, nil //nolint:nilerr // no later commit can correct it
	case !found && touched && scanning.HasComponentStep(checkout, now.in.Project.ProjectName, m.Ref):
		return version{problem: "it was not in environment " + now.in.Env.Name}, nil
	case err != nil, !found, at.Step().Kind != target.Kind:
		return version{}, err
	case at.Component.Disabled:
		return version{problem: "it was disabled"}, nil
	}
	then, missing, err := now.targetOf(ctx, at, target)
	if err != nil || len(missing) > 0 {
		return version{problem: "there is no value for its " + strings.Join(missing, " and ")}, err
	}
	same := !touched && at.Project.Dir == p.in.Project.Dir && maps.EqualFunc(then.Input, target.Input, digest.Equal)
	return version{EarlierStep: engine.EarlierStep{Target: then, Commit: commit, Same: same}, found: true}, nil
}
