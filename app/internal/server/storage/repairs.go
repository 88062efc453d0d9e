package storage

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/sql/store"
)

// Repairs returns the recent repairs of some environments, in one query.
func (f *Facts) Repairs(ctx context.Context, targets ...store.RunTarget) (map[store.RunTarget][]reconciling.StoredRepair, error) {
	keys := map[store.PostKey]store.RunTarget{}
	for _, t := range targets {
		keys[store.PostKey{RepoKey: t.RepoKey, Target: reconciling.RepairsTarget(t.Env, t.Member)}] = t
	}
	stored, err := f.Said.Hashes(ctx, slices.Collect(maps.Keys(keys)))
	all := map[store.RunTarget][]reconciling.StoredRepair{}
	for key, text := range stored {
		var repairs []reconciling.StoredRepair
		if err := json.Unmarshal([]byte(text), &repairs); err != nil {
			return nil, fmt.Errorf("reading %s: %w", key.Target, err)
		}
		for _, r := range repairs {
			if r.Apply != nil && r.Apply.Correction != nil {
				r.Apply.Correction.Repair = &r.Request // the apply's JSON omits it
			}
		}
		all[keys[key]] = repairs
	}
	return all, err
}
