package storage

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/sql/store"
)

// UnappliedMerge is a merged pull request that waits in one environment and workspace project.
type UnappliedMerge struct {
	PullKey
	pullview.Unapplied
}

// Unapplied lists the merges that wait in any repository, oldest first. It only reads the database.
func Unapplied(ctx context.Context, db *store.DB) (all []UnappliedMerge, _ error) {
	subjects, err := store.NewSubjects(db).ToSettle(ctx)
	if err != nil {
		return nil, err
	}
	keys := map[RepoFact[[]pullview.Unapplied]]PullKey{}
	for _, s := range subjects {
		if n, err := strconv.Atoi(s.Name); err == nil && s.Kind == store.SubjectPull {
			keys[FactOf(s.RepoKey, pullview.UnappliedFact(n))] = PullKey{RepoKey: s.RepoKey, Number: n}
		}
	}
	stored, err := LoadFacts(ctx, db, slices.Collect(maps.Keys(keys)))
	for key, places := range stored {
		for _, u := range places {
			all = append(all, UnappliedMerge{keys[key], u})
		}
	}
	slices.SortFunc(all, func(a, b UnappliedMerge) int {
		return cmp.Or(a.MergedAt.Compare(b.MergedAt), cmp.Compare(a.RepoKey, b.RepoKey), cmp.Compare(a.Number, b.Number), cmp.Compare(a.Env, b.Env), cmp.Compare(a.Project, b.Project))
	})
	return all, err
}

// OldestByReason returns the first merge of each repository, environment, project and reason.
func OldestByReason(all []UnappliedMerge) (oldest []UnappliedMerge) {
	seen := map[[4]string]bool{}
	for _, u := range all {
		key := [4]string{u.RepoKey, u.Env, u.Project, string(u.Reason)}
		if !seen[key] {
			oldest = append(oldest, u)
		}
		seen[key] = true
	}
	return oldest
}
