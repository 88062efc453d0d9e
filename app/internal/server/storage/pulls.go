package storage

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/sql/store"
)

// PullKey identifies a pull request.
type PullKey struct {
	RepoKey string
	Number  int
}

// PullStates is pullview.PullStates for many pull requests, in one query.
func (f *Facts) PullStates(ctx context.Context, pulls []PullKey) (map[PullKey][]pullview.PullState, error) {
	keys := map[store.PostKey]PullKey{}
	for _, p := range pulls {
		keys[store.PostKey{RepoKey: p.RepoKey, Target: pullview.StatesTarget(p.Number)}] = p
	}
	stored, err := f.Said.Hashes(ctx, slices.Collect(maps.Keys(keys)))
	all := make(map[PullKey][]pullview.PullState, len(stored))
	for key, text := range stored {
		var states []pullview.PullState
		if err := json.Unmarshal([]byte(text), &states); err != nil {
			return nil, fmt.Errorf("reading %s: %w", key.Target, err)
		}
		all[keys[key]] = states
	}
	return all, err
}

// LastPulls returns the newest pull request among the runs of each target.
func (f *Facts) LastPulls(ctx context.Context) (map[store.RunTarget]int, error) {
	summaries, err := f.Runs.LastWithPulls(ctx)
	last := map[store.RunTarget]int{}
	for target, text := range summaries {
		var s RunSummary
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			return nil, fmt.Errorf("summary of a run of %s: %w", target.Env, err)
		}
		if numbers := s.Numbers(); len(numbers) > 0 {
			last[target] = numbers[0]
		}
	}
	return last, err
}
