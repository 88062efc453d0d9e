package inventory

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
)

// Ruled is an environment that some central rules select.
type Ruled struct {
	Env   string
	Rules []project.CentralRule
	// Stopped says why nothing applies there, if the server cannot enforce them.
	Stopped string
}

// ReadRules is Read without the roots. It fetches nothing for a repository that no central rule selects.
func (r *Reader) ReadRules(ctx context.Context, repoKey string, others []string) (Repo, error) {
	client, err := r.Open(ctx, repoKey)
	if err != nil || len(repository.Central(client)) == 0 {
		return Repo{Client: client}, err
	}
	repo := Repo{Client: client}
	err = r.eachBranch(ctx, &repo, others, "rules", func(bound repository.Bound, branch string) error {
		return repo.addRules(ctx, bound.EnvsOf(branch, r.Stage.DefaultEnv))
	})
	return repo, err
}

// addRules adds to repo.Ruled the environments that central rules select. It lists each once, although several branches
// may declare it.
func (repo *Repo) addRules(ctx context.Context, envs []project.Env) error {
	for _, env := range envs {
		rules := repository.Central(repo.Client).In(env.Name).Requirements()
		if len(rules) == 0 || slices.ContainsFunc(repo.Ruled, func(r Ruled) bool { return r.Env == env.Name }) {
			continue
		}
		snap, err := repo.Client.Snapshot(ctx)
		if err != nil {
			return err
		}
		stop, err := repository.Unenforceable(ctx, repo.Client, snap, env)
		repo.Ruled = append(repo.Ruled, Ruled{Env: env.Name, Rules: rules, Stopped: stop.Description})
		if err != nil {
			return err
		}
	}
	return nil
}
