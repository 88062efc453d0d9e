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
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// placedTarget returns the target of a step of any commit. It copies the credentials and run directory from like.
// missing lists the step's fields that have no value.
func placedTarget(at scanning.PlacedStep, u upstream.Values, like engine.Target) (_ engine.Target, missing []string, _ error) {
	values, unresolved, err := u.Resolve(at.Step(), at.Env)
	for _, read := range unresolved {
		if len(read.Path) == 1 {
			missing = append(missing, read.Path[0])
		}
	}
	return engine.Target{
		Member: at.Member(), Kind: at.Step().Kind, Input: values, PlanOnly: true,
		Worktree: at.Checkout.Dir, ProjectDir: filepath.Join(at.Checkout.Dir, filepath.FromSlash(at.Project.Dir)),
		Credentials: like.Credentials, RunDir: like.RunDir,
	}, missing, err
}

// targetOf returns the target of a step of any commit, using the current outputs. A step of another project or
// environment gets no outputs.
func (p *planner) targetOf(ctx context.Context, at scanning.PlacedStep, like engine.Target) (_ engine.Target, missing []string, _ error) {
	var u upstream.Values
	if at.Project.ProjectName == p.in.Project.ProjectName && at.Env.Name == p.in.Env.Name {
		u = p.outputsFor(ctx, at)
	}
	target, missing, err := placedTarget(at, u, like)
	target.Secrets = upstream.Secrets(p.Scope, at.Ref, u)
	for _, source := range slices.Sorted(maps.Keys(u.Errs)) {
		if len(missing) > 0 {
			err = cmp.Or(err, u.Errs[source])
		}
	}
	return target, missing, err
}

// outputsFor reads the outputs that a step of another commit refers to, as far as their components still exist.
func (p *planner) outputsFor(ctx context.Context, at scanning.PlacedStep) upstream.Values {
	steps := stepref.All(p.components[at.Component.Name])
	now := slices.IndexFunc(steps, func(ref stepref.Ref) bool { return !ref.IsGate() && ref.Member() == at.Member() })
	var sources []string
	for _, read := range at.OutputReads() {
		ownPhase := now >= 0 && strings.HasPrefix(read.Component, stepref.PhasePrefix)
		if ownPhase || p.components[read.Component] != nil {
			sources = lists.Union(sources, []string{read.Component})
		}
	}
	if now < 0 {
		return p.outputs.of(ctx, sources...)
	}
	return p.outputs.forReads(ctx, steps[now], sources)
}

// listerOf returns the driver that lists a step's resources, or nil if its kind deploys none of its own.
func listerOf(st *stage.Stage, step project.Step) kinds.Lister {
	kind, err := st.Kinds.Of(step)
	if err != nil || kind.Open == nil {
		return nil
	}
	driver, _ := kind.Open(st.Drivers.Runtime(stage.ForPlan)) // the step's plan reports an error
	lister, _ := driver.(kinds.Lister)
	return lister
}
