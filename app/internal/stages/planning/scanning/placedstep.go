package scanning

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
)

// PlacedStep is a step without a state, in one environment of any checkout.
type PlacedStep struct {
	stepref.Ref

	Checkout *repository.Checkout
	Project  project.Project
	Env      project.Env
}

// EnvAt returns an environment as a checkout declares it. One that is not declared there has no components.
func EnvAt(checkout *repository.Checkout, env project.Env) (_ project.Env, declared bool) {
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

// StepsAt returns the steps without a state that a checkout gives an environment, by member. Disabled
// ones are included. checkout may be nil.
func StepsAt(checkout *repository.Checkout, projectName string, env project.Env) map[string]PlacedStep {
	steps := map[string]PlacedStep{}
	if checkout == nil {
		return steps
	}
	env, declared := EnvAt(checkout, env)
	p, _ := repository.FindProject(checkout.Workspace, projectName) // it may be new
	for _, c := range p.Components {
		for _, ref := range stepref.All(c) {
			_, taken := steps[ref.Member()]
			if declared && env.Deploys(c) && stepref.IsStateless(ref) && (!taken || !c.Disabled) {
				steps[ref.Member()] = PlacedStep{ref, checkout, p, env}
			}
		}
	}
	return steps
}

// Prunes reads the step's "delete". Its own plan reports an invalid value.
func (at PlacedStep) Prunes() bool {
	values, _, _ := stepref.ResolveEnv(at.Step(), at.Env)
	prunes, _ := kinds.Prunes(values)
	return prunes
}

// Undecided reports whether the step does not say what becomes of the resources that leave it.
func (at PlacedStep) Undecided() bool { return at.Step().Input.Get("delete") == nil }

// HasComponentStep reports whether a checkout has a step in any environment. checkout may be nil.
func HasComponentStep(checkout *repository.Checkout, projectName string, ref stepref.Ref) bool {
	if checkout == nil {
		return false
	}
	p, _ := repository.FindProject(checkout.Workspace, projectName) // it may be new
	return slices.ContainsFunc(p.Components, func(c *project.Component) bool {
		return c.Name == ref.Component.Name && slices.ContainsFunc(stepref.Members(c), func(its stepref.Ref) bool {
			return its.Member() == ref.Member() && its.Step().Kind == ref.Step().Kind
		})
	})
}

// FindIn finds the step among those of another commit.
func (at PlacedStep) FindIn(steps map[string]PlacedStep) (_ PlacedStep, found bool) {
	same, found := steps[at.Member()]
	return same, found && same.Step().Kind == at.Step().Kind
}
