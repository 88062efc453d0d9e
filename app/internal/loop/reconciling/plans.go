package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

func pullOf(c engine.Change) reconcile.Pull {
	return reconcile.Pull{
		Number: c.Number, Head: c.Head, Author: c.Author.Login, Merged: c.State == engine.Merged, Closed: c.State == engine.Closed,
		Fork: c.Fork, Draft: c.Draft, Bot: c.Author.Bot, FirstTimer: c.FirstTimer,
	}
}

// planHeld returns why the code of a head may not run, or "" if it may.
func (r *Reconciler) planHeld(ctx context.Context, client *repository.Client, change engine.Change, base repository.Bound) (why string, err error) {
	if own, err := isOnboarding(ctx, client, change, base); own || err != nil {
		return "", err
	}
	pull := pullOf(change)
	newcomer, member := pull, pull
	newcomer.FirstTimer, member.FirstTimer = true, false
	// The forge is asked only if its answer matters.
	if ifNew, _ := newcomer.Trigger(base.Declaration); ifNew != reconcile.PlanAlways {
		if otherwise, _ := member.Trigger(base.Declaration); otherwise == reconcile.PlanAlways {
			if pull.FirstTimer, err = client.Forge.FirstTimer(ctx, change); err != nil {
				return "", fmt.Errorf("reading whether the author of #%d is new here: %w", change.Number, err)
			}
		}
	}
	trigger, why := pull.Trigger(base.Declaration)
	if trigger != reconcile.PlanOnRequest {
		return why, nil
	}
	requested := r.Job != nil && r.Job.Requested == change.Head
	if r.Job == nil {
		requested, err = r.Store.PlanRequested(ctx, client.Repo, change.Number, change.Head)
	}
	if requested {
		return "", nil
	}
	return why, err
}

// heldStatus is the status of a head that is not planned. It succeeds if a plan would select nothing.
func (r *Reconciler) heldStatus(ctx context.Context, client *repository.Client, change engine.Change, tip, why string) (status, error) {
	type check struct {
		Of        string `json:"of"`
		Untouched bool   `json:"untouched"`
	}
	// It needs a checkout, so its result is stored.
	target, commits := fmt.Sprintf("untouched:%d", change.Number), planningKey(change)+" "+tip
	last, err := posting.Load[check](ctx, r.Poster.Posts, client.Repo, target)
	if err == nil && last.Of != commits {
		if last.Untouched, err = planning.Untouched(ctx, r.Stage, client, change, tip); err == nil {
			err = posting.Save(ctx, r.Poster.Posts, client.Repo, target, check{commits, last.Untouched})
		}
	}
	if state, description := note.Status(report.Report{Stage: report.Plan, Status: report.Nothing}); err == nil && last.Untouched {
		return status{project.StagePlan, state, description}, nil
	}
	return status{project.StagePlan, note.Pending, why}, err
}

// JobMayPlan reports whether a poller may plan a head. If not, it sets the status that says why.
func (r *Reconciler) JobMayPlan(ctx context.Context, client *repository.Client, change engine.Change, tip string) (bool, error) {
	b, at, err := r.jobPlace(ctx, client)
	if err != nil {
		return false, err
	}
	why, err := r.planHeld(ctx, client, change, b)
	if err != nil || why == "" {
		return err == nil, err
	}
	held, err := r.heldStatus(ctx, client, change, tip, why)
	r.Job.logf("#%d %s", change.Number, held.description)
	return false, errors.Join(err, r.setStatus(ctx, client, change.Head, at, held, ""), r.combineAfter(ctx, client, change, at))
}

// awaitPlan queues the plan of a head that has none, if it may run. The plan starts before the statuses are set.
func (r *Reconciler) awaitPlan(ctx context.Context, client *repository.Client, read reading, tip string, unplanned []place) error {
	change := read.change
	base, err := client.Bound(ctx, tip)
	if err != nil {
		return err
	}
	planned, fetched := len(r.stored(base.Places(change.BaseBranch, r.DefaultEnv))) > 0, make(chan struct{})
	return together(
		func() error {
			defer close(fetched)
			if planned && !change.Fork { // a fork may never be planned
				_ = client.FetchHead(ctx, change.Number, change.Head) // the plan tries again
			}
			return nil
		},
		func() error {
			why, err := r.planHeld(ctx, client, change, base)
			if why != "" {
				<-fetched // heldStatus needs the head
			} else if err == nil && planned {
				r.Cache.toPlan.give(client.Repo, change.Number, toPlan{reading: read, head: fetched}, r.Now())
				err = r.queuePlans(ctx, client.Repo, change, unplanned)
			}
			if err != nil {
				return err
			}
			select { // the plan waits for the head, so the fetch goes first
			case <-fetched:
			case <-time.After(handoverAge):
			}
			views, err := r.unplannedViews(ctx, client, change, base, tip, why)
			return r.show(ctx, client, change, views, err)
		},
	)
}

func planningTarget(number int) string { return fmt.Sprintf("planning:%d", number) }

func planningKey(change engine.Change) string { return change.Head + " " + change.BaseBranch }

// unplannedViews derives the state of a head without a stored plan. why is the result of planHeld.
func (r *Reconciler) unplannedViews(ctx context.Context, client *repository.Client, change engine.Change, base repository.Bound, tip, why string) (views []view, err error) {
	places := base.Places(change.BaseBranch, r.DefaultEnv)
	views, err = r.pendingViews(ctx, client, change, r.stored(places), tip, why)
	ofJobs, jobsErr := r.jobViews(ctx, client, change, tip, places)
	return append(views, ofJobs...), errors.Join(err, jobsErr)
}

// pendingViews derives the state of the places that the server has yet to plan.
func (r *Reconciler) pendingViews(ctx context.Context, client *repository.Client, change engine.Change, places []place, tip, why string) (views []view, err error) {
	stranded, strandedErr := r.stranded(ctx, client.Repo)
	running, err := posting.Load[string](ctx, r.Poster.Posts, client.Repo, planningTarget(change.Number))
	s := status{stage: project.StagePlan}
	s.state, s.description = note.PendingStatus(project.StagePlan, nil)
	if err == nil && why != "" && len(places) > 0 {
		s, err = r.heldStatus(ctx, client, change, tip, why)
	} else if running == planningKey(change) {
		s.description = "plan is running"
	}
	for _, v := range progressViews(places, s.stage, s.state, s.description) {
		if pool := strandedPlan(stranded, change, v.at); pool != "" && why == "" {
			v = progressView(v.at, s.stage, s.state, waiting.ForWorker(pool).Description)
		}
		v.declined = why != ""
		if s.state == note.Success {
			v = v.withApply(nothingToApply)
		} else if why == "" {
			v.note.LogURL = r.logURL(steplog.OfPlan(client.Repo, change.Number, change.Head))
		}
		views = append(views, v)
	}
	return views, errors.Join(err, strandedErr)
}

// PlannedChange is the result of planning a pull request.
type PlannedChange struct {
	Plans   []planning.PullPlan // at least one
	Trust   planning.Trust
	BaseTip string

	prefetched *prefetched
}

// PlanRequest is a head to plan, as long as it is the head of its pull request.
type PlanRequest struct {
	Number           int
	Head, BaseBranch string
	Again            bool  // plan even if a plan is stored
	Replaces         int64 // the ID of an outdated plan
}

// satisfiedBy reports whether the stored plans make planning unnecessary.
func (p PlanRequest) satisfiedBy(stored []Plan) bool {
	return len(stored) > 0 && !p.Again && !slices.ContainsFunc(stored, func(s Plan) bool { return p.Replaces != 0 && s.ID == p.Replaces })
}

// PlanChange plans a pull request against the tip of its base branch. It is the last check before
// the code runs, and returns nil if it may not or need not.
func (r *Reconciler) PlanChange(ctx context.Context, client *repository.Client, request PlanRequest, dir string) (*PlannedChange, error) {
	return r.PlanShared(ctx, client, request, dir, nil)
}

// PlanShared is PlanChange with the help of workers, which may be nil.
func (r *Reconciler) PlanShared(ctx context.Context, client *repository.Client, request PlanRequest, dir string, workers planning.Workers) (*PlannedChange, error) {
	return r.planChange(ctx, client, request, dir, func(in planning.PullInput) ([]planning.PullPlan, planning.Trust, error) {
		return planning.PlanPull(ctx, r.Stage, planning.Shared(in, workers))
	})
}

type pullPlanner func(planning.PullInput) ([]planning.PullPlan, planning.Trust, error)

func (r *Reconciler) planChange(ctx context.Context, client *repository.Client, request PlanRequest, dir string, plan pullPlanner) (*PlannedChange, error) {
	read, may, err := r.mayPlan(ctx, client, request)
	if err != nil || !may {
		return nil, err
	}
	change := read.change
	base, tip, err := client.BoundNow(ctx, change.BaseBranch)
	if err != nil {
		return nil, unlessGone(err)
	}
	if needed, err := r.needsPlan(ctx, client, change, tip, request); err != nil || !needed {
		return nil, err
	}
	if err := client.FetchHead(ctx, change.Number, change.Head); err != nil {
		return nil, err
	}
	defer r.announcePlan(ctx, client.Repo, change)()
	done := &PlannedChange{BaseTip: tip, prefetched: &prefetched{reading: read}}
	in := planning.PullInput{
		Site: client, Head: change.Head, BaseTip: tip, BaseBranch: change.BaseBranch, Number: change.Number, Dir: dir, ServerOnly: true,
		Env: r.env,
	}
	if r.env == "" { // otherwise another process writes the note
		in.Ending = func() {
			r.prefetch(ctx, client, change, r.stored(base.Places(change.BaseBranch, r.DefaultEnv)), done.prefetched)
		}
	}
	if done.Plans, done.Trust, err = plan(in); err == nil && len(done.Plans) == 0 {
		done.Plans, err = r.emptyPlan(ctx, in, done.Trust.Declaration)
	}
	if err != nil {
		done.Wait()
		return nil, err
	}
	return done, nil
}

// mayPlan reads the pull request of a request, unless that was just done, and reports whether its code may run.
func (r *Reconciler) mayPlan(ctx context.Context, client *repository.Client, request PlanRequest) (read reading, may bool, err error) {
	if read, given := r.takePlan(ctx, client, request); given {
		return read, true, nil
	}
	change := &read.change
	err = together(
		func() (err error) { *change, err = client.Forge.Change(ctx, client.Repo, request.Number); return err },
		// Both are fetched again if this fails.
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
		return read, false, unlessGone(err)
	}
	why, err := r.planHeld(ctx, client, *change, base)
	return read, err == nil && why == "", err
}

// emptyPlan is stored for a pull request that the server has no environment for, so that it counts as planned.
func (r *Reconciler) emptyPlan(ctx context.Context, in planning.PullInput, d *project.Declaration) ([]planning.PullPlan, error) {
	mergeBase, err := in.Site.Clone.MergeBase(ctx, in.BaseTip, in.Head)
	if err != nil {
		return nil, err
	}
	p := planning.PullPlan{Policy: gating.Policy{Env: project.Env{Name: cmp.Or(r.env, r.DefaultEnv), Gate: project.DefaultGate}}}
	p.Report, err = in.FailedReport(p.Policy, "", mergeBase, fmt.Errorf("no environment in chant.workspace.json uses the branch %s", in.BaseBranch))
	if d != nil && slices.ContainsFunc(d.EnvsOf(in.BaseBranch, r.DefaultEnv), project.Env.InCI) {
		p.Report.Message = "CI jobs plan the environments of " + in.BaseBranch
	}
	p.Report.Status = report.Nothing
	return []planning.PullPlan{p}, err
}

// announceAfter is how long a plan runs before it is shown as running. Forges pace writes,
// so announcing a shorter one would only delay its result.
const announceAfter = 2 * time.Second

// announcePlan shows the head as being planned, unless stop is called first.
func (r *Reconciler) announcePlan(ctx context.Context, repo engine.Repo, change engine.Change) (stop func()) {
	done := make(chan struct{})
	timer := time.AfterFunc(announceAfter, func() {
		defer close(done)
		err := errors.Join(posting.Save(ctx, r.Poster.Posts, repo, planningTarget(change.Number), planningKey(change)), r.raise(ctx, repo, PullOf(change.Number)))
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
