package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/rootstate"
)

// storeBase records which commit an environment's first apply is compared with, so that a retry uses the same one.
func storeBase(ctx context.Context, in ApplyInput, t Target) error {
	if t.records.Applied != nil || t.correction != nil || t.records.Base() == t.base {
		return nil
	}
	update := repository.EnvUpdate(t.Prefix, in.Env, func(_ *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		env.SetBase(t.base, repository.SHAs(t.line))
		return nil, nil
	})
	return repository.Pushed(in.Client.Ledger.UpdateFetched(ctx, "Base of the first apply", update))
}
