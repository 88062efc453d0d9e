package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// RefuseUnenforceable returns a refusal if the server cannot enforce its central rules in an environment.
func RefuseUnenforceable(ctx context.Context, client *repository.Client, env project.Env) error {
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	return refuseUnenforceable(ctx, client, snap, env)
}

func refuseUnenforceable(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, env project.Env) error {
	wait, err := repository.Unenforceable(ctx, client, snap, env)
	if err != nil || wait.Reason == "" {
		return err
	}
	return &repository.Refusal{Message: wait.Description}
}

// CentralChanged reports whether the server's central rules have changed since an apply checked its approvals.
func CentralChanged(client *repository.Client, a *Apply) bool {
	return central.Differ(a.Policy.Env.Central, repository.Enforced(client, a.Policy.Env.Name))
}

// checkCentral returns why the central rules let no further step start, or "". A reload or a restart of the server can
// change them during an apply.
func (ex *execution) checkCentral(ctx context.Context, snap *ledger.Snapshot) (string, error) {
	client, env := ex.in.Client, ex.apply.Policy.Env
	newest := repository.UnderNewestRules(client)
	if len(repository.Enforced(newest, env.Name)) > 0 && CentralChanged(newest, ex.apply) {
		return "the server's rules changed; the next apply checks the approvals again", nil
	}
	wait, err := repository.Unenforceable(ctx, client, snap, env)
	return wait.Description, err
}
