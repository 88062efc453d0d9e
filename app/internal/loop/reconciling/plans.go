package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// awaitPlan queues the plan of a head that has none, if it may run. The plan starts before the statuses are set.
func (r *Reconciler) awaitPlan(ctx context.Context, client *repository.Client, read pullRead, tip string, unplanned []place) error {
	change := read.change
	base, err := client.Bound(ctx, tip)
	if err != nil {
		return err
	}
	planned := len(r.OfServer(base.Places(change.BaseBranch, r.DefaultEnv))) > 0
	fetched := make(chan struct{})
	return concurrently(
		func() error {
			defer close(fetched)
			if planned && !change.Fork { // skip forks, which may never be planned
				_ = client.FetchHead(ctx, change.Number, change.Head) // the plan tries again
			}
			return nil
		},
		func() error {
			why, err := r.Reader().PlanHeld(ctx, client, change, base)
			if why != "" {
				<-fetched // HeldStatus needs the head
			} else if err == nil && planned {
				r.Cache.plannable.give(client.Repo, change.Number, plannable{pullRead: read, head: fetched}, r.Now())
				err = r.QueuePlans(ctx, client.Repo, change, unplanned)
			}
			if err != nil {
				return err
			}
			select { // the plan needs the head, so let the fetch finish first
			case <-fetched:
			case <-time.After(handoverAge):
			}
			views, err := r.Reader().UnplannedViews(ctx, client, change, base, tip, why)
			return r.showOpen(ctx, client, change, views, err)
		},
	)
}

// PlannedChange is the result of planning a pull request.
type PlannedChange struct {
	Plans   []planning.PullPlan // at least one
	Trust   planning.Trust
	BaseTip string

	prefetched *prefetched
}

// PlanChange plans a pull request against the tip of its base branch. It is the last check before
// the code runs, and returns nil if it may not or need not. workers may be nil.
func (r *Reconciler) PlanChange(ctx context.Context, client *repository.Client, request hosting.PlanRequest, dir string, workers planning.Workers) (*PlannedChange, error) {
	return r.planChange(ctx, client, request, dir, func(ctx context.Context, in planning.PullInput) ([]planning.PullPlan, planning.Trust, error) {
		return planning.PlanPull(ctx, r.Stage, planning.Shared(in, workers))
	})
}

type pullPlanner func(context.Context, planning.PullInput) ([]planning.PullPlan, planning.Trust, error)

func (r *Reconciler) planChange(ctx context.Context, client *repository.Client, request hosting.PlanRequest, dir string, plan pullPlanner) (*PlannedChange, error) {
	read, may, err := r.mayPlan(ctx, client, request)
	if err != nil || !may {
		return nil, err
	}
	change := read.change
	base, tip, err := client.BoundNow(ctx, change.BaseBranch)
	if err != nil {
		return nil, hosting.UnlessGone(err)
	}
	if needed, err := r.Reader().NeedsPlan(ctx, client, change, tip, request); err != nil || !needed {
		return nil, err
	}
	if err := client.FetchHead(ctx, change.Number, change.Head); err != nil {
		return nil, err
	}
	places := r.OfServer(base.Places(change.BaseBranch, r.DefaultEnv))
	reuse, err := r.reuseOf(ctx, client.Repo, change, request, places)
	if err != nil {
		return nil, err
	}
	defer r.announcePlan(ctx, client.Repo, change)()
	done := &PlannedChange{BaseTip: tip, prefetched: &prefetched{pullRead: read}}
	in := planning.PullInput{
		Client: client, Head: change.Head, BaseTip: tip, BaseBranch: change.BaseBranch, Number: change.Number, Dir: dir, ServerOnly: true,
		Env: r.OnlyEnv,
	}
	if r.OnlyEnv == "" { // with OnlyEnv, another process writes the note
		in.Ending = func() { r.prefetch(ctx, client, change, places, done.prefetched) }
	}
	done.Plans, done.Trust, err = plan(runctl.WithReuse(ctx, reuse), in)
	if err == nil && len(done.Plans) == 0 {
		done.Plans, err = r.emptyPlan(ctx, in, done.Trust.Declaration)
	}
	if err != nil {
		done.Wait()
		return nil, err
	}
	return done, nil
}

// mayPlan reads the pull request of a request, unless that was just done, and reports whether its code may run.
func (r *Reconciler) mayPlan(ctx context.Context, client *repository.Client, request hosting.PlanRequest) (read pullRead, may bool, err error) {
	if read, given := r.takePlan(ctx, client, request); given {
		return read, true, nil
	}
	change := &read.change
	err = concurrently(
		func() (err error) { *change, err = client.Forge.Change(ctx, client.Repo, request.Number); return err },
		// These two only prefetch. If one fails, it is repeated later and reports its error then.
		func() error { _ = client.FetchBranch(ctx, request.BaseBranch); return nil },
		func() error { _ = client.FetchHead(ctx, request.Number, request.Head); return nil },
	)
	if errors.Is(err, forges.ErrNotFound) {
		return read, false, nil
	}
	if err != nil || change.State != engine.Open || change.Head != request.Head || change.BaseBranch != request.BaseBranch {
		return read, false, err
	}
	base, _, err := client.BoundNow(ctx, change.BaseBranch)
	if err != nil {
		return read, false, hosting.UnlessGone(err)
	}
	why, err := r.Reader().PlanHeld(ctx, client, *change, base)
	return read, err == nil && why == "", err
}

// emptyPlan is stored for a pull request that the server has no environment for, so that it counts as planned.
func (r *Reconciler) emptyPlan(ctx context.Context, in planning.PullInput, d *project.Declaration) ([]planning.PullPlan, error) {
	mergeBase, err := in.Client.Clone.MergeBase(ctx, in.BaseTip, in.Head)
	if err != nil {
		return nil, err
	}
	p := planning.PullPlan{Policy: guards.Policy{Env: project.Env{Name: cmp.Or(r.OnlyEnv, r.DefaultEnv), Gate: project.DefaultGate}}}
	p.Report, err = in.FailedReport(p.Policy, "", mergeBase, fmt.Errorf("no environment in chant.workspace.json uses the branch %s", in.BaseBranch))
	if d != nil && slices.ContainsFunc(d.EnvsOf(in.BaseBranch, r.DefaultEnv), project.Env.InCI) {
		p.Report.Message = "CI jobs plan the environments of " + in.BaseBranch
	}
	p.Report.Status = report.Nothing
	return []planning.PullPlan{p}, err
}

// announceAfter is how long a plan runs before it is shown as running. Forges pace writes,
// so announcing a shorter one would only delay its result.
const announceAfter = 5 * time.Second

// announcePlan shows the head as being planned, unless stop is called first.
func (r *Reconciler) announcePlan(ctx context.Context, repo engine.Repo, change engine.Change) (stop func()) {
	done := make(chan struct{})
	timer := time.AfterFunc(announceAfter, func() {
		defer close(done)
		err := errors.Join(gather.PlanningFact(change.Number).Save(ctx, r.Facts, repo, gather.PlanningKey(change)), r.Queue.Raise(ctx, repo, hosting.PullOf(change.Number)))
		if err != nil && ctx.Err() == nil {
			r.Fault(ctx, fmt.Errorf("announcing the plan of #%d: %w", change.Number, err))
		}
	})
	return func() {
		if !timer.Stop() {
			<-done
		}
	}
}
