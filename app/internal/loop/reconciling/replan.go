package reconciling

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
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

// raiseOpenPulls reconciles the pull requests into a branch once for each new tip, apply and change of the holds.
func (r *Reconciler) raiseOpenPulls(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, branch, tip string, places []place) error {
	target, state := "open-pulls:"+branch, tip
	for _, at := range places {
		if applied, err := recording.LastApplied(snap, at.Member, at.Env.Name); err != nil {
			return err
		} else if applied != nil {
			state += " " + applied.Commit
		}
		held, err := HoldsKey(snap, at.Member, at.Env.Name)
		if state += held; err != nil {
			return err
		}
	}
	if last, _, err := r.Poster.Posts.Post(ctx, client.Repo, target); err != nil || last.Hash == state {
		return err
	}
	if err := r.raisePullsInto(ctx, client, branch); err != nil {
		return err
	}
	return r.Poster.Posts.SavePost(ctx, client.Repo, target, posting.Post{Hash: state})
}

// raisePullsInto reconciles the known pull requests that are open against a branch.
func (r *Reconciler) raisePullsInto(ctx context.Context, client *repository.Client, branch string) error {
	open, err := client.Forge.OpenChanges(ctx, client.Repo)
	for i := 0; i < len(open) && err == nil; i++ {
		var known int64
		if known, err = r.Store.Generation(ctx, client.Repo, PullOf(open[i].Number)); known > 0 && open[i].BaseBranch == branch {
			err = r.raise(ctx, client.Repo, PullOf(open[i].Number))
		}
	}
	return err
}

const ledgerTipTarget = "ledger-tip"

// raiseDecidedPulls reconciles the pull requests that were approved or revoked on the command line
// since the last call. No webhook names them, so their notes would wait for the next sweep.
func (r *Reconciler) raiseDecidedPulls(ctx context.Context, client *repository.Client, snap *ledger.Snapshot) error {
	seen, err := posting.Load[string](ctx, r.Poster.Posts, client.Repo, ledgerTipTarget)
	if err != nil || seen == snap.Tip() || snap.Tip() == "" {
		return err
	}
	var files []string
	if seen != "" {
		files, err = client.Clone.ChangedFiles(ctx, seen, snap.Tip())
	}
	if seen == "" || errors.Is(err, git.ErrUnknownRevision) { // the sweep finds anything older
		files, err = client.Clone.LastChanged(ctx, snap.Tip())
	}
	for _, file := range files {
		prefix, isGate := strings.CutSuffix(path.Dir(file), "_gates")
		op := strings.TrimSuffix(path.Base(file), ".jsonl")
		if number, _, ofPull := project.PullOf(op); isGate && ofPull && err == nil {
			var lines []gate.Record
			if lines, err = gating.GateLines(snap, prefix, op); slices.ContainsFunc(lines, func(l gate.Record) bool { return l.Origin != "forge" }) {
				err = r.raise(ctx, client.Repo, PullOf(number))
			}
		}
	}
	if err != nil {
		return err
	}
	return posting.Save(ctx, r.Poster.Posts, client.Repo, ledgerTipTarget, snap.Tip())
}
