package reconciling

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/statelock"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// greenTarget returns the newest green commit of a place, or the zero Target if none could apply.
func (r *Reconciler) greenTarget(ctx context.Context, client *repository.Client, at place) (applying.Target, error) {
	in := applying.ApplyInput{Site: client, Branch: at.Env.Branch, Env: at.Env.Name, Member: at.Member}
	if j := r.Job; j != nil && j.owns(at.Env.Name, at.Member) {
		if j.target != nil {
			return *j.target, nil
		}
		in.Gate, in.RequireReview = j.Gate, j.RequireReview
	}
	t, err := applying.GreenTarget(ctx, r.Stage, in)
	if _, refused := errors.AsType[*failure.Refusal](err); refused {
		return applying.Target{}, nil
	}
	return t, err
}

// unapplied returns the commit that an apply job would apply now, or the zero Target. A job
// may be started by its flags, so only a server asks for applyOnMerge.
func (r *Reconciler) unapplied(ctx context.Context, client *repository.Client, at place) (t applying.Target, found bool, err error) {
	if r.Job == nil && !at.Env.ApplyOnMerge {
		return t, false, nil
	}
	t, err = r.greenTarget(ctx, client, at)
	if err != nil || t.Commit == "" || t.Done || t.Refusal != "" || r.Job == nil && !t.Policy.Env.ApplyOnMerge {
		return applying.Target{}, false, err
	}
	return t, true, nil
}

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
	commit, due, dueErr := r.applyDue(ctx, client, at)
	running, runningErr := r.running(ctx, client.Repo, at.Env.Name, at.Member)
	run, found, err := r.Store.NewestRun(ctx, client.Repo, at.Env.Name, at.Member)
	queue := due
	if err = errors.Join(dueErr, runningErr, err); err == nil && found && run.Apply.Report.Head == commit && !due {
		queue, err = r.CorrectionDue(ctx, client, run)
	}
	if err == nil && due && len(running) == 0 {
		if held, err := r.showUnreadHold(ctx, client, at, commit); err != nil || held {
			return err
		}
	}
	switch {
	case err != nil || includes(unrecorded, commit):
	case len(running) > 0:
		err = r.queueWhileRunning(ctx, client, at, cmp.Or(commit, run.Apply.Report.Head), due, run, running)
	case queue:
		err = r.Queue.QueueApply(ctx, client.Repo, at.Env.Branch, at.Env.Name, at.Member, commit)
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
	due, err := repairing.Due(ctx, client, at.Member, at.Env.Name, r.Now())
	if due == nil {
		return err
	}
	tip, err := client.TipOf(ctx, at.Env.Branch)
	if err != nil {
		return err
	}
	return r.Queue.QueueApply(ctx, client.Repo, at.Env.Branch, at.Env.Name, at.Member, tip)
}

// applyDue returns the newest green commit of a place, and whether it needs a new run.
func (r *Reconciler) applyDue(ctx context.Context, client *repository.Client, at place) (commit string, due bool, err error) {
	t, err := r.greenTarget(ctx, client, at)
	if err == nil && t.Commit != "" {
		due, err = r.targetDue(ctx, client, t, at.Member)
	}
	return t.Commit, due, err
}

func (r *Reconciler) targetDue(ctx context.Context, client *repository.Client, t applying.Target, member string) (bool, error) {
	apply := reconcile.Apply{Unapplied: !t.Done && t.Refusal == "" && t.Policy.Env.ApplyOnMerge}
	if !apply.Unapplied {
		return false, nil
	}
	running, runningErr := r.running(ctx, client.Repo, t.Policy.Env.Name, member)
	run, found, err := r.Store.NewestRun(ctx, client.Repo, t.Policy.Env.Name, member)
	switch err = errors.Join(runningErr, err); {
	case err != nil || !found || run.Apply.Report.Head != t.Commit:
	case run.Status == RunRunning:
		apply.Last = reconcile.Stopped
	default:
		apply, err = r.ofRun(ctx, client, run)
	}
	if found && applying.Abandoned(t, run.Apply) {
		apply.Last = reconcile.Interrupted
	}
	switch {
	case err != nil || apply.Due() || applying.OpenCorrection(run.Apply):
	case len(running) > 0:
		apply.Changed, err = applying.DueBeside(ctx, client, t, run.Apply, Applies(running), r.Now())
	case applying.HasBusy(run.Apply): // what it left to other applies has ended
		apply.Changed = true
	default:
		apply.Changed, err = applying.Resumable(ctx, client, t, r.Now())
	}
	return err == nil && apply.Due(), err
}

// CorrectionDue reports whether a run is a drift correction that can continue.
func (r *Reconciler) CorrectionDue(ctx context.Context, client *repository.Client, run Run) (bool, error) {
	if !applying.OpenCorrection(run.Apply) || run.Apply.Report.Refusal == report.NotGreen {
		return false, nil
	}
	apply, err := r.ofRun(ctx, client, run)
	return err == nil && apply.Due(), err
}

// ofRun returns what a stored run says about its unfinished apply. Unlike a job's mark, it
// has the plans, so its gate is decided again.
func (r *Reconciler) ofRun(ctx context.Context, client *repository.Client, run Run) (reconcile.Apply, error) {
	a, apply := run.Apply, reconcile.Apply{Unapplied: true, Last: reconcile.Stopped}
	closed := applying.ClosedGates(a)
	atGate := a.Report.Status == report.Refused || a.Report.Status == report.Waiting
	if run.Status == RunRunning || a.Fresh || atGate && a.Report.Refusal == report.NotGreen {
		apply.Last = reconcile.Interrupted
	}
	atGate = (atGate || len(a.RootGates) > 0) && len(closed) > 0 // by root, one member may fail while another waits
	if apply.Last == reconcile.Interrupted || a.Report.Status != report.PlanFailed && !atGate && len(a.Open) == 0 {
		return apply, nil
	}
	snap, err := client.Snapshot(ctx)
	if err == nil {
		apply.Changed, err = a.Relinked(snap)
	}
	if err == nil && !apply.Changed && atGate {
		apply.Changed, err = applying.CanResume(ctx, r.Stage, client, snap, a)
	}
	if err == nil && !apply.Changed && len(a.Open) > 0 { // locks prevented the plan
		var groups record.Groups
		groups, err = statelock.ReadGroups(snap, a.Prefix, a.Report.Env)
		apply.Changed = !slices.ContainsFunc(a.Open, func(mark string) bool { return mark == "" || groups.IsOpen(mark) })
		if _, unreadable := errors.AsType[statelock.GroupsUnreadableError](err); unreadable {
			apply.Changed, err = true, nil // the apply reports it, once
		}
	}
	return apply, err
}

// Ready refuses a queued apply whose merge is not recorded yet, because it would find no approval.
// Unless a person asked for it, it also refuses one that is no longer due.
func (r *Reconciler) Ready(ctx context.Context, in applying.ApplyInput, asked bool) error {
	t, err := applying.GreenTarget(ctx, r.Stage, in)
	if err != nil {
		return err
	}
	if t.Policy.Env.InCI() {
		return failure.Refusef("%s has moved to CI", in.Env)
	}
	if err := r.Recorded(ctx, in, t.Commit); err != nil || asked {
		return err
	}
	if due, err := r.targetDue(ctx, in.Site, t, in.Member); err != nil || due {
		return err
	}
	return failure.Refusef("%s is skipped: another apply finished after this one was queued", project.Short(t.Commit))
}

// Recorded refuses a commit that is still to be recorded. An apply asks again for the commit that it
// has chosen, because a newer one can turn green while it takes its lease.
func (*Reconciler) Recorded(ctx context.Context, in applying.ApplyInput, commit string) error {
	commits, err := unrecorded(ctx, in.Site, in.Branch, project.Env{Name: in.Env})
	if includes(commits, commit) {
		return failure.Refusef("%s is applied when its merge is recorded", project.Short(commit))
	}
	return err
}

// unrecorded returns the commits of a branch that are still to be recorded.
func unrecorded(ctx context.Context, client *repository.Client, branch string, env project.Env) ([]git.Commit, error) {
	b, tip, err := client.BoundNow(ctx, branch)
	if err != nil {
		return nil, err
	}
	return recording.RecordInput{Site: client, Branch: branch, Tip: tip}.Unrecorded(ctx, b, env)
}

func includes(commits []git.Commit, sha string) bool {
	return slices.ContainsFunc(commits, func(c git.Commit) bool { return c.SHA == sha })
}
