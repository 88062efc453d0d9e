package gather

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/report"
)

// PullOf returns the facts about a pull request that decide whether it is planned.
func PullOf(c engine.Change) reconcile.Pull {
	return reconcile.Pull{
		Number: c.Number, Head: c.Head, Author: c.Author.Login, Merged: c.State == engine.Merged, Closed: c.State == engine.Closed,
		Fork: c.Fork, Draft: c.Draft, Bot: c.Author.Bot, FirstTimer: c.FirstTimer,
	}
}

// PlanHeld returns why the code of a head may not run, or "" if it may.
func (r Reader) PlanHeld(ctx context.Context, client *repository.Client, change engine.Change, base repository.Bound) (why string, err error) {
	if own, err := isOnboarding(ctx, client, change, base); own || err != nil {
		return "", err
	}
	pull := PullOf(change)
	newcomer := pull
	regular := pull
	newcomer.FirstTimer = true
	regular.FirstTimer = false
	// Ask the forge whether the author is a first-time contributor only if that changes the result.
	if ifNew, _ := newcomer.Trigger(base.Declaration); ifNew != reconcile.PlanAlways {
		if otherwise, _ := regular.Trigger(base.Declaration); otherwise == reconcile.PlanAlways {
			pull.FirstTimer, err = client.Forge.FirstTimer(ctx, change)
			if err != nil {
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

// HeldStatus is the status of a head that is not planned. It succeeds if a plan would select nothing.
func (r Reader) HeldStatus(ctx context.Context, client *repository.Client, change engine.Change, tip, why string) (pullview.Status, error) {
	type check struct {
		Of        string `json:"of"`
		Untouched bool   `json:"untouched"`
	}
	// Finding out whether a plan would select nothing needs a checkout, so the result is stored.
	fact := hosting.PullFact[check]("untouched", change.Number)
	commits := PlanningKey(change) + " " + tip
	last, err := fact.Load(ctx, r.Facts, client.Repo)
	if err == nil && last.Of != commits {
		last.Untouched, err = planning.Untouched(ctx, r.Stage, client, change, tip)
		if err == nil {
			err = fact.Save(ctx, r.Facts, client.Repo, check{commits, last.Untouched})
		}
	}
	if state, description := note.Status(report.Report{Stage: report.Plan, Status: report.Nothing}); err == nil && last.Untouched {
		return pullview.Status{Stage: project.StagePlan, State: state, Description: description}, nil
	}
	return pullview.Status{Stage: project.StagePlan, State: note.Pending, Description: why}, err
}

// PlanningFact stores the PlanningKey of a plan that is running.
func PlanningFact(number int) hosting.Fact[string] {
	return hosting.PullFact[string]("planning", number)
}

// PlanningKey identifies what a plan is made of.
func PlanningKey(change engine.Change) string { return change.Head + " " + change.BaseBranch }

// UnplannedViews derives the state of a head without a stored plan. why is the result of PlanHeld.
func (r Reader) UnplannedViews(ctx context.Context, client *repository.Client, change engine.Change, base repository.Bound, tip, why string) (views []pullview.View, err error) {
	places := base.Places(change.BaseBranch, r.DefaultEnv)
	views, err = r.PendingViews(ctx, client, change, r.OfServer(places), tip, why)
	ofJobs, jobsErr := r.jobViews(ctx, client, change, tip, places)
	return append(views, ofJobs...), errors.Join(err, jobsErr)
}

// PendingViews derives the state of the environments and projects that the server has yet to plan.
func (r Reader) PendingViews(ctx context.Context, client *repository.Client, change engine.Change, places []place, tip, why string) (views []pullview.View, err error) {
	stranded, strandedErr := r.Queue.Stranded(ctx, client.Repo)
	running, err := PlanningFact(change.Number).Load(ctx, r.Facts, client.Repo)
	s := pullview.Status{Stage: project.StagePlan}
	s.State, s.Description = note.PendingStatus(project.StagePlan, nil)
	if err == nil && why != "" && len(places) > 0 {
		s, err = r.HeldStatus(ctx, client, change, tip, why)
	} else if running == PlanningKey(change) {
		s.Description = "plan is running"
	}
	for _, v := range pullview.ProgressViews(places, s.Stage, s.State, s.Description) {
		if pool := strandedPlan(stranded, change, v.At); pool != "" && why == "" {
			v = pullview.ProgressView(v.At, s.Stage, s.State, mergestatus.WaitForWorker(pool).Description)
		}
		v.Declined = why != ""
		if s.State == note.Success {
			v = v.WithApply(pullview.NothingToApply)
		} else if why == "" {
			v.Note.LogURL = r.LogURL(steplog.OfPlan(client.Repo, change.Number, change.Head))
		}
		views = append(views, v)
	}
	return views, errors.Join(err, strandedErr)
}

// OutsideChant reports whether no declaration concerns a pull request: its base branch has none, the default
// branch does not deploy that branch, and it adds none. A fork cannot add one, because it would not be planned.
func (r Reader) OutsideChant(ctx context.Context, client *repository.Client, change engine.Change, base repository.Bound) (bool, error) {
	if base.Commit != "" {
		return false, nil
	}
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return false, hosting.UnlessGone(err)
	}
	if invalid, err := repository.Declared(ctx, client.Clone, tip); invalid || err != nil {
		return false, err
	}
	main, _, err := client.BoundNow(ctx, client.DefaultBranch)
	if hosting.UnlessGone(err) != nil {
		return false, err
	}
	if err == nil && main.Commit != "" && len(main.EnvsOf(change.BaseBranch, r.DefaultEnv)) > 0 {
		return false, nil
	}
	if change.Fork {
		return true, nil
	}
	adds, err := addsDeclaration(ctx, client, change, tip)
	return !adds, err
}

// addsDeclaration reports whether a pull request adds a declaration. It is false if the head only still has one that its
// base branch has since removed.
func addsDeclaration(ctx context.Context, client *repository.Client, change engine.Change, tip string) (bool, error) {
	if err := client.FetchHead(ctx, change.Number, change.Head); err != nil {
		return false, err
	}
	if declared, err := repository.Declared(ctx, client.Clone, change.Head); !declared {
		return false, err
	}
	base, err := client.Clone.MergeBase(ctx, tip, change.Head)
	if err != nil {
		return true, nil //nolint:nilerr // the plan reports it
	}
	inherited, err := repository.Declared(ctx, client.Clone, base)
	return !inherited, err
}

// isOnboarding reports whether chant opened a pull request to add the declaration. Only writers can push to its branch.
func isOnboarding(ctx context.Context, client *repository.Client, change engine.Change, base repository.Bound) (bool, error) {
	if base.Commit != "" || change.Fork || change.Draft {
		return false, nil
	}
	self, err := client.Forge.Self(ctx)
	return err == nil && self.ID != 0 && self.ID == change.Author.ID, err
}
