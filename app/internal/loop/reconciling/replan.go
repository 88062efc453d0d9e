package reconciling

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
)

// awaitApply stores whether an open pull request's note waits for a running apply, so that the end of that apply has it
// reconciled.
func (r *Reconciler) awaitApply(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View) error {
	now := pullview.Standings{Branch: change.BaseBranch}
	now.AwaitsApply = slices.ContainsFunc(views, func(v pullview.View) bool { return len(v.Note.Applying) > 0 })
	fact := pullview.StandingsFact(change.Number)
	last, err := fact.Load(ctx, r.Facts, client.Repo)
	if err != nil || last.AwaitsApply == now.AwaitsApply {
		return err
	}
	if err := fact.Save(ctx, r.Facts, client.Repo, now); err != nil || !now.AwaitsApply {
		return err
	}
	return r.Queue.Raise(ctx, client.Repo, hosting.PullOf(change.Number)) // the apply may have ended just before the save
}

// replan queues a new plan for each outdated one. It waits until the base branch is recorded, because the records say
// whether the approval still counts.
func (r *Reconciler) replan(ctx context.Context, client *repository.Client, change engine.Change, plans []hosting.Plan, views []pullview.View) error {
	byEnv := r.Queue.ByEnv()
	job := func(p hosting.Plan) string {
		if !byEnv {
			return ""
		}
		return p.Env
	}
	newest := map[string]string{}
	for _, p := range plans {
		newest[job(p)] = p.BaseTip
	}
	for _, v := range views {
		// Skip a plan on an older base than its job's newest. Its project no longer exists, so no new plan would
		// replace it.
		if v.Note.BaseMoved == "" || v.Plan.BaseTip != newest[job(v.Plan)] {
			continue
		}
		delete(newest, job(v.Plan))
		var due []git.Commit
		var err error
		if env := v.Policy.Env; env.DeclaredAt != change.Head { // a base without a valid declaration is never recorded
			due, err = gather.Unrecorded(ctx, client, change.BaseBranch, env)
		}
		switch {
		case err != nil || len(due) > 0:
		case !byEnv:
			err = r.Queue.QueueReplan(ctx, client.Repo, change, v.Plan.ID)
		default:
			err = r.Queue.QueuePlanIn(ctx, client.Repo, v.Plan.Env, hosting.PlanRequest{Number: change.Number, Head: change.Head, BaseBranch: change.BaseBranch, Replaces: v.Plan.ID})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
