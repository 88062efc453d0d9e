package reconciling

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine"
)

// mergedPull shows what became of a merged pull request.
func (r *Reconciler) mergedPull(ctx context.Context, client *repository.Client, change engine.Change) (open bool, err error) {
	tip, err := followRename(ctx, client, &change)
	if errors.Is(err, repository.ErrGone) {
		return false, r.saveWaits(ctx, client, change, nil, true)
	}
	var views []view
	var fingerprint string
	if err == nil {
		fingerprint, err = r.fingerprint(ctx, client, change.BaseBranch)
	}
	if err == nil {
		views, err = r.mergedViews(ctx, client, change, tip)
	}
	before, statesErr := PullStates(ctx, r.Poster.Posts, client.Repo, change.Number)
	if err != nil {
		err = errors.Join(err, r.showMerged(ctx, client, change, views, before))
	}
	for i, v := range views {
		views[i] = v.unlessEnded(before)
	}
	incomplete := errors.Join(err, statesErr)
	err = errors.Join(r.endPlanning(ctx, client, change, before), r.show(ctx, client, change, views, incomplete), r.saveWaits(ctx, client, change, views, incomplete == nil))
	if err == nil {
		err = errors.Join(r.showFormerNames(ctx, client, change, views, before), r.showLanded(ctx, client, change, views))
	}
	for _, v := range views {
		if v.unlinked {
			err = errors.Join(err, r.queueRecords(ctx, client.Repo, change.BaseBranch, tip, v.at.Env.Name))
		}
	}
	if err := errors.Join(err, r.takeLateReviews(ctx, client, change, tip, views)); err != nil {
		return true, err
	}
	waited, err := r.saveStandings(ctx, client.Repo, change, fingerprint, views)
	if err != nil {
		return true, err
	}
	again := r.resolveShown(ctx, client, change, views)
	waits := slices.ContainsFunc(views, func(v view) bool { return !v.done })
	if !waits && !waited {
		return again, nil
	}
	// The branch shows the standing on the merge's commit, and notices if the facts have changed meanwhile.
	return waits || again, r.raise(ctx, client.Repo, BranchOf(change.BaseBranch))
}
