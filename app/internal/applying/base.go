package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/recording"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/rootstate"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// recordedFrom returns the parent of the oldest recorded merge, or nil. The first apply must
// include merges from before the first green commit.
func recordedFrom(snap *ledger.Snapshot, prefix, env string, line []git.Commit) (*record.FirstRoots, error) {
	var first *record.FirstRoots
	since := 0
	for _, c := range line {
		_, found, err := snap.Read(record.MergePath(prefix, env, c.SHA))
		if err != nil {
			return nil, err
		}
		if since++; found {
			first, since = &record.FirstRoots{Base: record.Base{Env: env, Commit: c.Parent}}, 0
		}
		if since > recording.FirstContact { // recording started here
			break
		}
	}
	return first, nil
}

// storeBase records the base of an environment's first apply.
func storeBase(ctx context.Context, in ApplyInput, t Target) error {
	if t.records.Applied != nil || t.correction != nil || t.records.Base() == t.base {
		return nil
	}
	update := repository.EnvUpdate(t.Prefix, in.Env, func(_ *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		env.SetBase(t.base, repository.SHAs(t.line))
		return nil, nil
	})
	return repository.Pushed(in.Site.Ledger.UpdateFetched(ctx, "Base of the first apply", update))
}
