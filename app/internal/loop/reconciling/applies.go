package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// queueApplies queues the applies, drift corrections and repairs that are due, unless their commit is still
// to be recorded, and shows each run on its commit.
func (r *Reconciler) queueApplies(ctx context.Context, client *repository.Client, places []place, unrecorded map[string][]git.Commit) error {
	for _, at := range places {
		if !at.Env.ApplyOnMerge {
			continue
		}
		if err := r.queueApply(ctx, client, at, unrecorded[at.Env.Name]); err != nil {
			return err
		}
	}
	return nil
}

func (r *Reconciler) queueApply(ctx context.Context, client *repository.Client, at place, unrecorded []git.Commit) error {
	commit, due, dueErr := r.Reader().ApplyDue(ctx, client, at)
	running, runningErr := r.Store.Running(ctx, client.Repo, at.Env.Name, at.Project)
	run, found, err := r.Store.NewestRun(ctx, client.Repo, at.Env.Name, at.Project)
	queue := due
	err = errors.Join(dueErr, runningErr, err)
	if err == nil && found && run.Apply.Report.Head == commit && !due {
		queue, err = r.Reader().CorrectionDue(ctx, client, run)
	}
	if err == nil && due && len(running) == 0 {
		if held, err := r.showUnreadHold(ctx, client, at, commit); err != nil || held {
			return err
		}
	}
	switch {
	case err != nil || gather.Includes(unrecorded, commit):
	case len(running) > 0:
		err = r.queueWhileRunning(ctx, client, at, cmp.Or(commit, run.Apply.Report.Head), due, run, running)
	case queue:
		err = r.Queue.QueueApply(ctx, client.Repo, at.Env.Branch, at.Env.Name, at.Project, commit)
	}
	if err == nil {
		err = r.queueRepair(ctx, client, at)
	}
	behind := false
	if err == nil {
		behind, err = r.catchUp(ctx, client, at, run)
	}
	if err != nil || !found || behind {
		return err
	}
	if !due {
		commit = ""
	}
	return r.showRuns(ctx, client, at, run, commit, running)
}

// queueRepair queues an apply job, because each of those first runs the repairs that are due.
func (r *Reconciler) queueRepair(ctx context.Context, client *repository.Client, at place) error {
	due, err := repairing.Due(ctx, client, at.Project, at.Env.Name, r.Now())
	if due == nil {
		return err
	}
	tip, err := client.TipOf(ctx, at.Env.Branch)
	if err != nil {
		return err
	}
	return r.Queue.QueueApply(ctx, client.Repo, at.Env.Branch, at.Env.Name, at.Project, tip)
}

// Ready refuses a queued apply whose merge is not recorded yet, because it would find no approval.
// Unless a person asked for it, it also refuses one that is no longer due.
func (r *Reconciler) Ready(ctx context.Context, in applying.ApplyInput, asked bool) error {
	t, err := applying.GreenTarget(ctx, r.Stage, in)
	if err != nil {
		return err
	}
	if t.Policy.Env.InCI() {
		return repository.Refusef("%s has moved to CI", in.Env)
	}
	if err := r.Recorded(ctx, in, t.Commit); err != nil || asked {
		return err
	}
	if due, err := r.Reader().TargetDue(ctx, in.Client, t, in.Project); err != nil || due {
		return err
	}
	return repository.Refusef("%s is skipped: another apply finished after this one was queued", project.Short(t.Commit))
}

// Recorded refuses a commit that is still to be recorded. An apply asks again for the commit that it
// has chosen, because a newer one can turn green while it takes its lease.
func (*Reconciler) Recorded(ctx context.Context, in applying.ApplyInput, commit string) error {
	commits, err := gather.Unrecorded(ctx, in.Client, in.Branch, project.Env{Name: in.Env})
	if gather.Includes(commits, commit) {
		return repository.Refusef("%s is applied when its merge is recorded", project.Short(commit))
	}
	return err
}

// endApplyTrouble clears the stored reason why an apply job was failing or waiting, once its apply has started.
func (r *Reconciler) endApplyTrouble(ctx context.Context, repo engine.Repo, a *applying.Apply) error {
	fact := gather.TroubleFact(project.StageApply, a.Branch, a.Report.Env, a.Project)
	t, err := fact.Load(ctx, r.Facts, repo)
	if err != nil || t.Kind == "" {
		return err
	}
	return fact.Save(ctx, r.Facts, repo, mergestatus.Trouble{})
}

// queueWhileRunning queues a job that waits for the running applies, and resumes them after a crash. If an
// apply is due that need not wait, it queues that too.
func (r *Reconciler) queueWhileRunning(ctx context.Context, client *repository.Client, at place, commit string, due bool, newest hosting.Run, running []hosting.Run) error {
	if due && hosting.MayJoin(at, running) {
		if err := r.Queue.QueueBeside(ctx, client.Repo, at.Env.Branch, at.Env.Name, at.Project, commit, newest.ID); err != nil {
			return err
		}
	}
	return r.Queue.QueueApply(ctx, client.Repo, at.Env.Branch, at.Env.Name, at.Project, commit)
}

// ShowRetry shows whether the server is retrying a failed run. The new run is stored only once it has planned.
func (r *Reconciler) ShowRetry(ctx context.Context, repo engine.Repo, run hosting.Run, running bool) error {
	if run.Apply == nil || !hosting.HasFailed(run) {
		return nil
	}
	if !running {
		run.ID = 0
	}
	err := gather.RetryFact(run.Apply.Report.Env, run.Apply.Project).Save(ctx, r.Facts, repo, run.ID)
	r.ApplyStarted(ctx, repo, run.Apply)
	return err
}

// ApplyStarted shows a running apply on its commit and pull requests. A failure is only
// logged, because it must not stop the apply.
func (r *Reconciler) ApplyStarted(ctx context.Context, repo engine.Repo, a *applying.Apply) {
	err := errors.Join(r.endApplyTrouble(ctx, repo, a), r.Wake(ctx, repo, a.Branch))
	if err != nil && ctx.Err() == nil {
		r.Fault(ctx, fmt.Errorf("announcing the apply of %s: %w", project.Short(a.Report.Head), err))
	}
}
