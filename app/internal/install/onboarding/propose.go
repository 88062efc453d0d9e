package onboarding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/install/scaffold"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

const (
	// Branch is outside chant/, which a rule may reserve for chant, because people edit it.
	Branch = "chant-onboarding"
	// Title is that of the pull request and its commit.
	Title = "Configure chant"
)

var errDeclared = errors.New("it has a declaration")

// propose returns the open onboarding pull request. The forge is the only record of an earlier one.
func (r *Repository) propose(ctx context.Context) (pull engine.Change, _ error) {
	if declared, err := r.declared(ctx); declared || err != nil {
		return pull, cmp.Or(err, errDeclared)
	}
	earlier, err := r.Forge.ChangesFrom(ctx, r.Repo, Branch)
	if err != nil {
		return pull, err
	}
	if len(earlier) > 0 {
		return stillOpen(earlier)
	}
	err = r.withScan(ctx, func(s scan) error {
		err := r.ensureBranch(ctx, s)
		if err == nil {
			s.Repository = r.configuredName()
			body := describe(s.Result, r.withCredentials(s.Envs), note.Limit(r.Repo.Instance.Kind))
			pull, err = r.Forge.OpenChange(ctx, r.Repo, forges.Proposal{Branch: Branch, Base: r.Info.DefaultBranch, Title: Title, Body: body})
		}
		return err
	})
	return pull, err
}

// stillOpen returns the open one of the earlier onboarding pull requests, which are newest first. Without one, its error
// says how to go on.
func stillOpen(earlier []engine.Change) (engine.Change, error) {
	if i := slices.IndexFunc(earlier, func(c engine.Change) bool { return c.State == engine.Open }); i >= 0 {
		return earlier[i], nil
	}
	last := earlier[0]
	if last.State == engine.Merged {
		return engine.Change{}, fmt.Errorf("#%d was merged, and its declaration is gone; restore it, or run chant init in a checkout", last.Number)
	}
	return engine.Change{}, fmt.Errorf("#%d was closed, and chant does not ask again; reopen it while its branch exists, or run chant init in a checkout", last.Number)
}

// withCredentials lists the environments that have an entry on the server.
func (r *Repository) withCredentials(envs []scaffold.Env) (names []string) {
	for _, env := range envs {
		if len(r.Config.EntriesOf(r.Listed, env.Name)) > 0 {
			names = append(names, env.Name)
		}
	}
	return names
}

// configuredName returns the repository's name as the settings write it, with the host only if there are several forges.
func (r *Repository) configuredName() string {
	repo := r.Listed
	if repo.Name == "" { // the settings match it only by a pattern
		repo = r.Repo
	}
	if len(r.Config.Forges()) > 1 {
		return repo.Instance.Host + "/" + repo.FullName()
	}
	return repo.FullName()
}
