package storage

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/sql/store"
)

// Repairs returns the recent repairs of some environments, in one query.
func (f *Facts) Repairs(ctx context.Context, targets ...store.RunTarget) (map[store.RunTarget][]reconciling.StoredRepair, error) {
	keys := map[RepoFact[[]reconciling.StoredRepair]]store.RunTarget{}
	for _, t := range targets {
		keys[FactOf(t.RepoKey, reconciling.RepairsFact(t.Env, t.Project))] = t
	}
	stored, err := LoadFacts(ctx, f.DB, slices.Collect(maps.Keys(keys)))
	all := map[store.RunTarget][]reconciling.StoredRepair{}
	for key, repairs := range stored {
		for _, r := range repairs {
			if r.Apply != nil && r.Apply.Correction != nil {
				r.Apply.Correction.Repair = &r.Request // the apply's JSON omits it
			}
		}
		all[keys[key]] = repairs
	}
	return all, err
}
