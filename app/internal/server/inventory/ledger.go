package inventory

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// Ledger is a repository whose ledger has just been fetched.
type Ledger struct {
	Client *repository.Client
	// Declaration is that of the default branch. It is empty if there is no valid one.
	Declaration *project.Declaration
	// Envs are the names that it declares.
	Envs []string
}

// Ledger fetches a repository's ledger, and reads no roots. It needs no valid declaration, because
// the history outlasts that.
func (r *Reader) Ledger(ctx context.Context, repoKey string) (Ledger, error) {
	client, err := r.Open(ctx, repoKey)
	if err != nil {
		return Ledger{}, err
	}
	repo := Repo{Client: client}
	bound, boundErr := repo.fetch(ctx, client.DefaultBranch)
	if len(repo.Problems) > 0 || errors.Is(boundErr, repository.ErrGone) {
		fetching, cancel := context.WithTimeout(context.WithoutCancel(ctx), fetchTimeout)
		defer cancel()
		if _, err := client.Ledger.Snapshot(fetching); err != nil {
			return Ledger{}, err
		}
	}
	l := Ledger{Client: client, Declaration: &project.Declaration{}}
	if boundErr == nil {
		l.Declaration = bound.Declaration
		for _, env := range bound.Envs(r.Stage.DefaultEnv) {
			l.Envs = append(l.Envs, env.Name)
		}
	}
	return l, nil
}

// Lock lets one caller at a time work on a repository's ledger.
func (r *Reader) Lock(repoKey string) (unlock func(), waited bool) {
	c := r.cacheOf(cacheKey{repoKey, ledger.Branch})
	waited = !c.mu.TryLock()
	if waited {
		c.mu.Lock()
	}
	return c.mu.Unlock, waited
}
