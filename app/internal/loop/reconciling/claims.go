package reconciling

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/custody"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// claim marks on the ledger that this server is responsible for a branch's environments, and returns the ledger after that.
func claim(ctx context.Context, client *repository.Client, branch string, places []place) (*ledger.Snapshot, error) {
	snap, err := client.Snapshot(ctx)
	if err != nil || !repository.IsServer(client) {
		return snap, err
	}
	envs, err := envsInForce(ctx, client, snap, places)
	if err != nil {
		return nil, err
	}
	err = repository.Claim(ctx, client, snap, branch, envs)
	if _, refused := git.Forbidden(err); err != nil && !refused { // a rejected push is reported by the next record job
		return nil, err
	}
	return client.Snapshot(ctx)
}

// envsInForce returns the environments in places. One whose applyOnMerge is not approved yet has it off, because people
// still deploy it by hand.
func envsInForce(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, places []place) ([]project.Env, error) {
	claims, err := snap.Claims()
	if err != nil {
		return nil, err
	}
	var envs []project.Env
	for _, at := range places {
		env := at.Env
		if slices.ContainsFunc(envs, func(e project.Env) bool { return e.Name == env.Name }) {
			continue
		}
		if env.ApplyOnMerge && claims.In(env.Name) == custody.Records {
			policy, err := guards.InForce(ctx, client, snap, guards.Policy{Env: env}, at.Project)
			if err != nil {
				return nil, err
			}
			env.ApplyOnMerge = policy.Env.ApplyOnMerge
		}
		envs = append(envs, env)
	}
	return envs, nil
}

// releaseClaims ends the server's responsibility for a branch that no longer has an environment. Most branches never had
// one, so it does not fetch.
func releaseClaims(ctx context.Context, client *repository.Client, branch string) error {
	if !repository.IsServer(client) {
		return nil
	}
	snap, err := client.Ledger.Offline(ctx)
	if err != nil {
		return err
	}
	claims, err := snap.Claims()
	if err != nil || len(claims.Branches[branch]) == 0 {
		return err
	}
	return repository.Claim(ctx, client, snap, branch, nil)
}
