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

// PullStates reads the last published states of many pull requests in one query.
func (f *Facts) PullStates(ctx context.Context, pulls []PullKey) (map[PullKey][]pullview.PullState, error) {
	keys := map[RepoFact[[]pullview.PullState]]PullKey{}
	for _, p := range pulls {
		keys[FactOf(p.RepoKey, pullview.StatesFact(p.Number))] = p
	}
	stored, err := LoadFacts(ctx, f.DB, slices.Collect(maps.Keys(keys)))
	all := make(map[PullKey][]pullview.PullState, len(stored))
	for key, states := range stored {
		all[keys[key]] = states
	}
	return all, err
}

// LastPulls returns the newest pull request among the runs of each environment and workspace project.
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
