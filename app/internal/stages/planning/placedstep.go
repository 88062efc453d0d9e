package planning

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// placedStep is a step without a state, in one environment of any checkout.
type placedStep struct {
	StepRef

	checkout *repository.Checkout
	project  project.Project
	env      project.Env
}

// IsStateless reports whether a step has a driver and no Terraform root.
func IsStateless(ref StepRef) bool {
	return !ref.IsGate() && !ref.IsRollback() && !ref.Step().IsCommand() && ref.Step().RootOf() == ""
}

// envAt returns an environment as a checkout declares it. One that is not declared there has no components.
func envAt(checkout *repository.Checkout, env project.Env) (_ project.Env, declared bool) {
	d := checkout.Workspace.Declaration
	if !d.HasEnvs() {
		return env, true
	}
	for _, then := range d.Envs(env.Name) {
		if then.Name == env.Name {
			return then, true
		}
	}
	return env, false
}

// stepsAt returns the steps without a state that a checkout gives an environment, by member. Disabled
// ones are included. checkout may be nil.
func stepsAt(checkout *repository.Checkout, projectName string, env project.Env) map[string]placedStep {
	steps := map[string]placedStep{}
	if checkout == nil {
		return steps
	}
	env, declared := envAt(checkout, env)
	p, _ := repository.FindProject(checkout.Workspace, projectName) // it may be new
	for _, c := range p.Components {
		for _, ref := range StepsOf(c) {
			_, taken := steps[ref.Member()]
			if declared && env.Deploys(c) && IsStateless(ref) && (!taken || !c.Disabled) {
				steps[ref.Member()] = placedStep{ref, checkout, p, env}
			}
		}
	}
	return steps
}

// prunes reads the step's "delete". Its own plan reports an invalid value.
func (at placedStep) prunes() bool {
	values, _, _ := upstream{}.resolve(at.Step(), at.env)
	prunes, _ := kinds.Prunes(values)
	return prunes
}

// undecided reports whether the step does not say what becomes of the resources that leave it.
func (at placedStep) undecided() bool { return at.Step().Input.Get("delete") == nil }

// target returns the step with the credentials of another target, and the whole fields that have no value.
func (at placedStep) target(u upstream, like engine.Target) (_ engine.Target, missing []string, _ error) {
	values, unresolved, err := u.resolve(at.Step(), at.env)
	for _, read := range unresolved {
		if len(read.Path) == 1 {
			missing = append(missing, read.Path[0])
		}
	}
	return engine.Target{
		Member: at.Member(), Kind: at.Step().Kind, Input: values, PlanOnly: true,
		Worktree: at.checkout.Dir, ProjectDir: filepath.Join(at.checkout.Dir, filepath.FromSlash(at.project.Dir)),
		Credentials: like.Credentials, RunDir: like.RunDir,
	}, missing, err
}

// targetOf resolves a step of any commit with today's outputs. Those of another project or environment have none.
func (p *planner) targetOf(ctx context.Context, at placedStep, like engine.Target) (_ engine.Target, missing []string, _ error) {
	var u upstream
	if at.project.Member == p.in.Project.Member && at.env.Name == p.in.Env.Name {
		u = p.outputsFor(ctx, at)
	}
	target, missing, err := at.target(u, like)
	target.Secrets = p.in.scope.secrets(at.StepRef, u)
	for _, source := range slices.Sorted(maps.Keys(u.errs)) {
		if len(missing) > 0 {
			err = cmp.Or(err, u.errs[source])
		}
	}
	return target, missing, err
}

// outputsFor reads those of a step's sources that still exist.
func (p *planner) outputsFor(ctx context.Context, at placedStep) upstream {
	steps := StepsOf(p.components[at.Component.Name])
	now := slices.IndexFunc(steps, func(ref StepRef) bool { return !ref.IsGate() && ref.Member() == at.Member() })
	var sources []string
	for _, read := range at.outputReads() {
		if p.components[read.Component] != nil || now >= 0 && strings.HasPrefix(read.Component, phasePrefix) {
			sources = lists.Union(sources, []string{read.Component})
		}
	}
	if now < 0 {
		return p.outputs.of(ctx, sources...)
	}
	return p.outputs.forReads(ctx, steps[now], sources)
}

// listerOf returns nil for a kind that deploys no resources of its own.
func (s *Session) listerOf(step project.Step) kinds.Lister {
	kind, err := s.in.kinds.Of(step)
	if err != nil || kind.Open == nil {
		return nil
	}
	driver, _ := kind.Open(s.Runtime(stage.ForPlan)) // a plan reports the error
	lister, _ := driver.(kinds.Lister)
	return lister
}
