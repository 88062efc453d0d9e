package reconciling

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
)

// mergedPull shows what became of a merged pull request.
func (r *Reconciler) mergedPull(ctx context.Context, client *repository.Client, change engine.Change) (open bool, err error) {
	tip, err := gather.FollowRename(ctx, client, &change)
	if errors.Is(err, repository.ErrGone) {
		return false, r.write().SaveWaits(ctx, client, change, nil, true)
	}
	var views []pullview.View
	var fingerprint string
	if err == nil {
		fingerprint, err = r.Reader().Fingerprint(ctx, client, change.BaseBranch)
	}
	if err == nil {
		views, err = r.Reader().MergedViews(ctx, client, change, tip)
	}
	before, statesErr := pullview.StatesFact(change.Number).Load(ctx, r.Facts, client.Repo)
	if err != nil {
		err = errors.Join(err, r.write().ShowMerged(ctx, client, change, views, before))
	}
	for i, v := range views {
		views[i] = v.UnlessEnded(before)
	}
	incomplete := errors.Join(err, statesErr)
	err = errors.Join(r.write().EndPlanning(ctx, client, change, before), r.write().Show(ctx, client, change, views, incomplete), r.write().SaveWaits(ctx, client, change, views, incomplete == nil))
	if err == nil {
		err = errors.Join(r.write().ShowFormerNames(ctx, client, change, views, before), r.write().ShowLanded(ctx, client, change, views, before))
	}
	for _, v := range views {
		if v.Unlinked {
			err = errors.Join(err, r.QueueRecords(ctx, client.Repo, change.BaseBranch, tip, v.At.Env.Name))
		}
	}
	if err := errors.Join(err, r.Commands().TakeLateReviews(ctx, client, change, tip, views)); err != nil {
		return true, err
	}
	waited, err := r.write().SaveStandings(ctx, client.Repo, change, fingerprint, views)
	if err != nil {
		return true, err
	}
	again := r.write().ResolveShown(ctx, client, change, views)
	// No event tells that an operator has accepted the ledger, so the sweep must check an unconfirmed result again.
	again = again || slices.ContainsFunc(views, func(v pullview.View) bool { return v.Standing.Unconfirmed })
	waits := slices.ContainsFunc(views, func(v pullview.View) bool { return !v.Done })
	if !waits && !waited {
		return again, nil
	}
	// Reconcile the branch too. It sets the status of the merge commit, and notices if the facts have changed meanwhile.
	return waits || again, r.Queue.Raise(ctx, client.Repo, hosting.BranchOf(change.BaseBranch))
}
