package scanning

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
)

// PlacedStep is a step that has no Terraform state, such as a Kubernetes step, with the checkout, project and
// environment that declare it.
type PlacedStep struct {
	stepref.Ref

	Checkout *repository.Checkout
	Project  project.Project
	Env      project.Env
}

// EnvAt returns an environment as a checkout declares it, or env itself if the checkout has none of that name.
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

// StepsAt returns, by member, the steps without a Terraform state that an environment has in a checkout. It includes
// disabled ones. checkout may be nil.
func StepsAt(checkout *repository.Checkout, projectName string, env project.Env) map[string]PlacedStep {
	steps := map[string]PlacedStep{}
	if checkout == nil {
		return steps
	}
	env, declared := EnvAt(checkout, env)
	p, _ := repository.FindProject(checkout.Workspace, projectName) // the project may not exist at that commit
	for _, c := range p.Components {
		for _, ref := range stepref.All(c) {
			_, taken := steps[ref.Member()]
			shadowed := taken && c.Disabled // an enabled step of the same name wins
			if declared && env.Deploys(c) && stepref.IsStateless(ref) && !shadowed {
				steps[ref.Member()] = PlacedStep{ref, checkout, p, env}
			}
		}
	}
	return steps
}

// Prunes reports whether the step's "delete" lets chant delete the resources that it no longer declares.
func (at PlacedStep) Prunes() bool {
	values, _, _ := stepref.ResolveEnv(at.Step(), at.Env)
	prunes, _ := kinds.Prunes(values)
	return prunes
}

// Undecided reports whether the step has no field "delete".
func (at PlacedStep) Undecided() bool { return at.Step().Input.Get("delete") == nil }

// HasComponentStep reports whether a checkout has a step in any environment. checkout may be nil.
func HasComponentStep(checkout *repository.Checkout, projectName string, ref stepref.Ref) bool {
	if checkout == nil {
		return false
	}
	p, _ := repository.FindProject(checkout.Workspace, projectName) // the project may not exist at that commit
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
