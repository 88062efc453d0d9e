package reconciling

import (
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
)

// Replanner is a Queue that can plan a head again after all other plans.
type Replanner interface {
	// QueueReplan does nothing once the plan with the given ID has been replaced.
	QueueReplan(ctx context.Context, repo engine.Repo, change engine.Change, plan int64) error
}

// addAge adds to a plan's note whether it is outdated, and the plans that it replaced, which it returns.
func (r *Reconciler) addAge(ctx context.Context, snap *ledger.Snapshot, q recording.PullQuestion, plan Plan, tip string, in *note.Input) ([]Plan, error) {
	if outdated, err := r.outdated(ctx, snap, q, plan, tip); err != nil {
		return nil, err
	} else if outdated {
		in.BaseMoved = tip
	}
	earlier, err := r.Store.Earlier(ctx, q.Site.Repo, q.Number, plan.Env, plan.Member, plan.Report.Digest)
	for _, p := range earlier {
		in.Earlier = append(in.Earlier, note.Earlier{Digest: p.Report.Digest, Head: p.Head, At: p.PlannedAt, Document: p.Document})
	}
	return earlier, err
}

// outdated reports whether the base branch changed the inputs of a plan, or an apply its state.
func (r *Reconciler) outdated(ctx context.Context, snap *ledger.Snapshot, q recording.PullQuestion, plan Plan, tip string) (bool, error) {
	if len(plan.Shown.Sources) == 0 {
		return false, nil
	}
	if q.Policy.Env.DeclaredAt == tip { // otherwise the base branch has no valid declaration
		if moved, err := recording.RulesMoved(ctx, snap, q); err != nil || moved {
			return moved, err
		}
	}
	if applied, err := recording.AppliedSince(snap, q, plan.PlannedAt, r.Now()); err != nil || applied || tip == plan.BaseTip {
		return applied, err
	}
	if q.Policy.Env.DeclaredAt == plan.Head { // a first declaration may lack a root that was merged since
		files, _ := q.Site.Clone.ChangedFiles(ctx, plan.BaseTip, tip) // it fails after a rewrite, which the next check covers
		if slices.ContainsFunc(files, tfscan.IsCode) {
			return true, nil
		}
	}
	// The comparison needs a checkout, so its result is stored.
	target, checked := fmt.Sprintf("current:%d:%s:%s", q.Number, plan.Env, plan.Member), fmt.Sprint(plan.ID, " ", tip)
	if last, _, err := r.Poster.Posts.Post(ctx, q.Site.Repo, target); err != nil || last.Hash == checked {
		return false, err
	}
	if moved, err := recording.SourcesMoved(ctx, r.Stage, q, plan.Head, tip); err != nil || moved {
		return moved, err
	}
	return false, r.Poster.Posts.SavePost(ctx, q.Site.Repo, target, posting.Post{Hash: checked})
}

// replan queues a new plan for each job that made an outdated one. It waits until the base branch is
// recorded, because the records say whether the approval still counts.
func (r *Reconciler) replan(ctx context.Context, client *repository.Client, change engine.Change, plans []Plan, views []view) error {
	queue, can := r.Queue.(Replanner)
	if !can {
		return nil
	}
	pools := r.byEnv()
	job := func(p Plan) string {
		if pools == nil {
			return ""
		}
		return p.Env
	}
	newest := map[string]string{}
	for _, p := range plans {
		newest[job(p)] = p.BaseTip
	}
	for _, v := range views {
		// A plan on an older base is of a project that no longer exists, so nothing replaces it.
		if v.note.BaseMoved == "" || v.plan.BaseTip != newest[job(v.plan)] {
			continue
		}
		delete(newest, job(v.plan))
		var due []git.Commit
		var err error
		if env := v.policy.Env; env.DeclaredAt != change.Head { // otherwise the base has no valid declaration, and nothing records it
			due, err = unrecorded(ctx, client, change.BaseBranch, env)
		}
		switch {
		case err != nil || len(due) > 0:
		case pools == nil:
			err = queue.QueueReplan(ctx, client.Repo, change, v.plan.ID)
		default:
			err = pools.QueuePlanIn(ctx, client.Repo, v.plan.Env, PlanRequest{Number: change.Number, Head: change.Head, BaseBranch: change.BaseBranch, Replaces: v.plan.ID})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
