package guards

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
)

// WithContents returns p with the components, vars and list of environments that commit declares. Who may approve still
// comes from p, which may be from a newer commit. p is unchanged if commit lacks the environment (declared is then false),
// or has an invalid declaration, which planning reports.
func WithContents(ctx context.Context, client *repository.Client, p Policy, commit string) (_ Policy, declared bool, err error) {
	d, err := client.Declaration(ctx, commit)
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
		// Keep the policy's gate names, because Policy.Rule looks up a gate's requirements by them.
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
	// A declaration without environments has one implicit environment with every component. It must not be taken for
	// p's environment if p is one of several.
	return d.HasEnvs() || len(p.Envs) <= 1
}
