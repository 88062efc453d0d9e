package planning

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/project"
)

// claimedByOthers returns a function that lists the resources which other steps declare, so that this step does not delete
// them. since is the commit that this step last applied, or "".
func (p *planner) claimedByOthers(lister kinds.Lister, own engine.Target, since string) func(context.Context) (map[string]string, error) {
	var mu sync.Mutex
	var claims map[string]string
	return func(ctx context.Context) (_ map[string]string, err error) {
		mu.Lock()
		defer mu.Unlock()
		if claims == nil {
			claims, err = claimReader{p, lister, own, since}.read(ctx)
		}
		return claims, err
	}
}

// claimReader finds the resources that other steps declare, in every project and environment. It asks the steps of the
// same kind as the planned one, and those of kinds that can deploy the same resources.
type claimReader struct {
	*planner

	lister kinds.Lister
	own    engine.Target
	since  string
}

func (r claimReader) read(ctx context.Context) (map[string]string, error) {
	type answer struct {
		at    scanning.PlacedStep
		other kinds.OtherStep
		err   error
	}
	var answers []*answer
	for _, at := range r.otherSteps() {
		answers = append(answers, &answer{at: at})
	}
	const atOnce = 4
	parallel.Each(atOnce, answers, func(a *answer) { a.other, a.err = r.resourcesOf(ctx, a.at) })
	var others []kinds.OtherStep
	for _, a := range answers {
		if err := cmp.Or(ctx.Err(), a.err); err != nil {
			return nil, err
		}
		others = append(others, a.other)
	}
	return kinds.ClaimsOf(others), nil
}

func (r claimReader) otherSteps() (steps []scanning.PlacedStep) {
	kind, _ := r.in.kinds.Of(project.Step{Kind: r.own.Kind}) // cannot fail: this kind has already listed resources
	related := append([]string{kind.Name}, kind.AlsoDeployedBy...)
	for _, p := range r.in.Checkout.Workspace.Projects {
		for _, c := range p.Components {
			for _, ref := range stepref.All(c) {
				if !slices.Contains(related, ref.Step().Kind) {
					continue
				}
				for _, env := range r.envsOf(c) {
					at := scanning.PlacedStep{Ref: ref, Checkout: r.in.Checkout, Project: p, Env: env}
					if !r.isHere(at) || p.ProjectName != r.in.Project.ProjectName || ref.Member() != r.own.Member {
						steps = append(steps, at)
					}
				}
			}
		}
	}
	return steps
}

// envsOf returns the environments that deploy a component, or the current one if none does.
func (r claimReader) envsOf(c *project.Component) (envs []project.Env) {
	for _, env := range r.in.Checkout.Workspace.Declaration.Envs(r.in.Env.Name) {
		if env.Name != r.in.Env.Name && env.Deploys(c) {
			envs = append(envs, env)
		}
	}
	if len(envs) == 0 || r.in.Env.Deploys(c) {
		envs = append(envs, r.in.Env)
	}
	return envs
}

func (r claimReader) isHere(at scanning.PlacedStep) bool {
	return at.Env.Name == r.in.Env.Name && at.Env.Deploys(at.Component)
}

// resourcesOf lists the resources of one step. An error counts only for a step of this project and environment, because the
// credentials may have no access to the others.
func (r claimReader) resourcesOf(ctx context.Context, at scanning.PlacedStep) (kinds.OtherStep, error) {
	other := kinds.OtherStep{Member: at.Member(), SameEnv: r.isHere(at)}
	if at.Env.Name != r.in.Env.Name {
		other.Member += " of environment " + at.Env.Name
	}
	var err error
	other.Now, err = r.declared(ctx, at)
	if err != nil && other.SameEnv && at.Project.ProjectName == r.in.Project.ProjectName && !at.Component.Disabled {
		return other, engine.Tell(fmt.Errorf("nothing can be deleted while it is unknown what step %s declares; correct that step (%s:%d), or disable its component: %s",
			at.Member(), at.Step().File, at.Step().Line, r.Words(ctx, err)))
	}
	if other.SameEnv || len(other.Now) == 0 {
		return other, nil
	}
	if r.since == "" || r.since == r.in.Checkout.Commit {
		other.Before = other.Now
		return other, nil
	}
	checkout, _ := r.Scope.History.CheckoutAt(ctx, r.since) // without that commit, all of the step's resources count as new
	if before, found := scanning.StepsAt(checkout, at.Project.ProjectName, at.Env)[at.Member()]; found && !r.isHere(before) {
		other.Before, _ = r.declared(ctx, before)
	}
	return other, nil
}

// declared lists the resources that a step declares. A field that has no value yet gets that of the planned step,
// because the two may deploy to the same place.
func (r claimReader) declared(ctx context.Context, at scanning.PlacedStep) ([]kinds.Resource, error) {
	target, missing, err := r.targetOf(ctx, at, r.own)
	if err != nil {
		return nil, err
	}
	sameKind := target.Kind == r.own.Kind
	for _, field := range missing {
		if value, set := r.own.Input[field]; set && sameKind && !r.namesFiles(at.Step(), field) {
			target.Input[field] = value
			target.Secrets = slices.Concat(target.Secrets, r.own.Secrets)
		}
	}
	identity := []engine.Target{{Member: r.own.Member, Kind: target.Kind}}
	ownEntry := r.isHere(at) && at.Project.ProjectName == r.in.Project.ProjectName && r.logins().entryOf(at.Member()).Name != r.logins().entryOf(r.own.Member).Name
	if ownEntry {
		identity[0].Member = at.Member()
	}
	if ownEntry || !sameKind { // log in anew: it has other credentials, or needs other variables
		done, err := r.logins().login(ctx, at.Member()+"-"+r.NewID(), identity)
		defer done()
		if err != nil {
			return nil, err
		}
		target.Credentials = identity[0].Credentials
	}
	if !sameKind {
		return r.aliases(ctx, at.Step(), target)
	}
	resources, err := r.lister.Declared(ctx, target)
	for i := range resources {
		resources[i].Exact = resources[i].Exact && len(missing) == 0
	}
	return resources, err
}

// aliases returns the resources of a step of another kind, under the IDs that the planned step's kind has for them.
func (r claimReader) aliases(ctx context.Context, step project.Step, target engine.Target) (aliases []kinds.Resource, _ error) {
	lister := listerOf(r.Stage, step)
	if lister == nil {
		return nil, nil
	}
	resources, err := lister.Declared(ctx, target)
	for _, resource := range resources {
		if resource.Alias != "" {
			aliases = append(aliases, kinds.Resource{ID: resource.Alias})
		}
	}
	return aliases, err
}

// namesFiles reports whether a field of the planned step, such as "manifest", determines its input files.
func (r claimReader) namesFiles(step project.Step, field string) bool {
	kind, _ := r.in.kinds.Of(step) // cannot fail: this kind has already listed resources
	others := maps.Clone(r.own.Input)
	delete(others, field)
	repo := os.DirFS(r.own.Worktree)
	with, _ := kind.Inputs(repo, r.in.Project.Dir, r.own.Input)
	without, _ := kind.Inputs(repo, r.in.Project.Dir, others)
	return !slices.Equal(with, without)
}
