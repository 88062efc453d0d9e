package gather

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// ApplyDue returns the newest green commit for an environment and project, and whether it needs a new run.
func (r Reader) ApplyDue(ctx context.Context, client *repository.Client, at place) (commit string, due bool, err error) {
	t, err := r.GreenTarget(ctx, client, at)
	if err == nil && t.Commit != "" {
		due, err = r.TargetDue(ctx, client, t, at.Project)
	}
	return t.Commit, due, err
}

// TargetDue reports whether a green commit needs a new run.
func (r Reader) TargetDue(ctx context.Context, client *repository.Client, t applying.Target, projectName string) (bool, error) {
	apply := reconcile.Apply{Unapplied: !t.Done && t.Refusal == "" && t.Policy.Env.ApplyOnMerge}
	if !apply.Unapplied {
		return false, nil
	}
	running, runningErr := r.Store.Running(ctx, client.Repo, t.Policy.Env.Name, projectName)
	run, found, err := r.Store.NewestRun(ctx, client.Repo, t.Policy.Env.Name, projectName)
	err = errors.Join(runningErr, err)
	switch {
	case err != nil || !found || run.Apply.Report.Head != t.Commit:
	case run.Status == hosting.RunRunning:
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
		apply.Changed, err = applying.DueBeside(ctx, client, t, run.Apply, hosting.Applies(running), r.Now())
	case applying.HasBusy(run.Apply): // the concurrent applies that it waited for have ended
		apply.Changed = true
	default:
		apply.Changed, err = applying.Resumable(ctx, client, t, r.Now())
	}
	return err == nil && apply.Due(), err
}

// CorrectionDue reports whether a run is a drift correction that can continue.
func (r Reader) CorrectionDue(ctx context.Context, client *repository.Client, run hosting.Run) (bool, error) {
	if !applying.OpenCorrection(run.Apply) || run.Apply.Report.Refusal == report.NotGreen {
		return false, nil
	}
	apply, err := r.ofRun(ctx, client, run)
	return err == nil && apply.Due(), err
}

// ofRun says how a stored run ended, and whether anything that stopped it has changed since. It decides the run's gates
// again.
func (r Reader) ofRun(ctx context.Context, client *repository.Client, run hosting.Run) (reconcile.Apply, error) {
	a := run.Apply
	apply := reconcile.Apply{Unapplied: true, Last: reconcile.Stopped}
	closed := applying.ClosedGates(a)
	atGate := a.Report.Status == report.Refused || a.Report.Status == report.Waiting
	wasNotGreen := atGate && a.Report.Refusal == report.NotGreen
	if run.Status == hosting.RunRunning || a.Fresh || wasNotGreen {
		apply.Last = reconcile.Interrupted
	}
	atGate = (atGate || len(a.Gates.OfKind(applygates.Root)) > 0) && len(closed) > 0 // where roots apply separately, one may fail while another waits
	mayUnblock := a.Report.Status == report.PlanFailed || atGate || len(a.Open) > 0
	if apply.Last == reconcile.Interrupted || !mayUnblock {
		return apply, nil
	}
	if (atGate || a.Report.Status == report.PlanFailed) && applying.CentralChanged(client, a) {
		apply.Changed = true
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
		groups, err = guards.ReadGroupLocks(snap, a.Prefix, a.Report.Env)
		apply.Changed = !slices.ContainsFunc(a.Open, func(mark string) bool { return mark == "" || groups.IsOpen(mark) })
		if _, unreadable := errors.AsType[guards.GroupsUnreadableError](err); unreadable {
			apply.Changed = true
			err = nil // start an apply, which reports the error
		}
	}
	return apply, err
}

// Unrecorded returns the commits of a branch that are still to be recorded.
func Unrecorded(ctx context.Context, client *repository.Client, branch string, env project.Env) ([]git.Commit, error) {
	b, tip, err := client.BoundNow(ctx, branch)
	if err != nil {
		return nil, err
	}
	return recording.RecordInput{Client: client, Branch: branch, Tip: tip}.Unrecorded(ctx, b, env)
}

// Includes reports whether a commit is among some.
func Includes(commits []git.Commit, sha string) bool {
	return slices.ContainsFunc(commits, func(c git.Commit) bool { return c.SHA == sha })
}
