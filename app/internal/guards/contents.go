package guards

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
)

// WithContents returns p with the components, vars and other environments that a commit declares, so that a newer
// commit's policy decides only who approves. If the commit lacks the environment, declared is false and p is unchanged.
// An invalid declaration leaves p unchanged too, because its commit fails to plan.
func WithContents(ctx context.Context, site *repository.Site, p Policy, commit string) (_ Policy, declared bool, err error) {
	d, err := site.Declaration(ctx, commit)
	if errors.Is(err, project.ErrNoDeclaration) {
		return p, false, nil
	}
	if repository.ForUser(err) != nil {
		return p, true, nil //nolint:nilerr // the plan reports it
	}
	if err != nil {
		return p, false, err
	}
	if !Declares(d, p) {
		return p, false, nil
	}
	named := func(e project.Env) bool { return e.Name == p.Env.Name }
	envs := d.Envs(p.Env.Name)
	own := &envs[slices.IndexFunc(envs, named)]
	p.Env.Components = own.Components
	p.Env.Vars = own.Vars
	if i := slices.IndexFunc(p.Envs, named); i >= 0 {
		// Policy.Rule reads these names.
		own.Gate = p.Envs[i].Gate
		own.WaveGate = p.Envs[i].WaveGate
	}
	p.Envs = envs
	return p, true, nil
}

// Declares reports whether a declaration has a policy's environment, on its branch.
func Declares(d *project.Declaration, p Policy) bool {
	named := func(e project.Env) bool { return e.Name == p.Env.Name }
	if !slices.ContainsFunc(d.EnvsOf(p.Env.Branch, p.Env.Name), named) {
		return false
	}
	// The default environment has every component, so it cannot replace one of several.
	return d.HasEnvs() || len(p.Envs) <= 1
}
