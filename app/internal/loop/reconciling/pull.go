package reconciling

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/forges"
)

// Pull reconciles a pull request for a server. generation is how often its reconciliation was requested. open reports
// whether the sweep should reconcile it again.
func (r *Reconciler) Pull(ctx context.Context, client *repository.Client, number int, generation int64) (open bool, err error) {
	if read, found := r.takePrefetched(ctx, client, number, generation); found {
		return r.openPull(ctx, client, read)
	}
	defer r.fetchExpected(ctx, client, number)()
	read := pullRead{}
	started := r.Now()
	err = concurrently(
		func() (err error) { read.change, err = client.Forge.Change(ctx, client.Repo, number); return err },
		func() error {
			if client.Look(ctx, client.DefaultBranch) {
				read.at = started
				read.generation = generation
			}
			return nil
		},
	)
	change := read.change
	if errors.Is(err, forges.ErrNotFound) {
		return false, r.write().ReleaseDeleted(ctx, client, number)
	} else if err != nil {
		return false, fmt.Errorf("reading #%d: %w", number, err)
	}
	if change.State == engine.Merged { // do not cancel its plan: the merge record can use it
		return r.mergedPull(ctx, client, change)
	}
	if err := r.Queue.CancelSuperseded(ctx, client.Repo, change); err != nil {
		return false, err
	}
	if change.State == engine.Open {
		return r.openPull(ctx, client, read)
	}
	views, err := r.Reader().ClosedViews(ctx, client, change)
	err = errors.Join(r.write().Show(ctx, client, change, views, err), r.write().RetirePlans(ctx, client.Repo, number, views))
	return err == nil && r.write().ResolveShown(ctx, client, change, views), err
}

// showOpen publishes the views of an open pull request, and updates the approvals in the notes of its CI jobs.
func (r *Reconciler) showOpen(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View, incomplete error) error {
	err := r.write().Show(ctx, client, change, views, incomplete)
	for _, v := range views {
		if r.ByJob(v.At) {
			err = errors.Join(err, r.CI().UpdateJobNote(ctx, client, change, v))
		}
	}
	return err
}

// openPull has the head planned, or shows its plans and their gates.
func (r *Reconciler) openPull(ctx context.Context, client *repository.Client, read pullRead) (open bool, err error) {
	change := read.change
	client.Pipeline = change.Pipeline
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return !errors.Is(err, repository.ErrGone), hosting.UnlessGone(err)
	}
	base, err := client.Bound(ctx, tip)
	if err != nil {
		return true, err
	}
	if views, err := r.Reader().BranchGoneViews(ctx, client, change, base); err != nil || len(views) > 0 {
		return true, r.write().Show(ctx, client, change, views, err)
	}
	plans, unplanned, err := r.Reader().PlansOf(ctx, client, change, tip)
	if err != nil {
		return true, err
	}
	if outside, err := r.Reader().OutsideChant(ctx, client, change, base); err != nil {
		return true, err
	} else if outside {
		return true, r.showOutside(ctx, client, change, plans)
	}
	if len(plans) == 0 {
		return true, r.awaitPlan(ctx, client, read, tip, unplanned)
	}
	pending, err := r.awaitOthers(ctx, client, change, base, tip, unplanned)
	if err != nil {
		return true, err
	}
	views, err := r.Reader().OpenViews(ctx, client, change, tip, plans, pending...)
	if err := r.showOpen(ctx, client, change, views, err); err != nil {
		return true, err
	}
	err = errors.Join(r.Commands().TakeReviews(ctx, client, change, views), r.Commands().HintAtReview(ctx, client, change, views), r.replan(ctx, client, change, plans, views), r.awaitApply(ctx, client, change, views))
	if len(unplanned) == 0 {
		r.write().ShowCheck(ctx, client, change, views)
	}
	r.write().ResolveShown(ctx, client, change, views)
	return true, err
}

// awaitOthers is awaitPlan for a head that has plans in other environments. It returns the views to show.
func (r *Reconciler) awaitOthers(ctx context.Context, client *repository.Client, change engine.Change, base repository.Bound, tip string, unplanned []place) ([]pullview.View, error) {
	if len(unplanned) == 0 {
		return nil, nil
	}
	why, err := r.Reader().PlanHeld(ctx, client, change, base)
	if err == nil && why == "" {
		err = r.QueuePlans(ctx, client.Repo, change, unplanned)
	}
	if err != nil {
		return nil, err
	}
	return r.Reader().PendingViews(ctx, client, change, unplanned, tip, why)
}

// concurrently runs some reads at the same time. It is not for writes, which forges want one at a time.
func concurrently(reads ...func() error) error {
	errs := make([]error, len(reads))
	var all sync.WaitGroup
	for i, read := range reads {
		all.Go(func() { _, errs[i] = parallel.Catch(func() (struct{}, error) { return struct{}{}, read() }) })
	}
	all.Wait()
	return errors.Join(errs...)
}
