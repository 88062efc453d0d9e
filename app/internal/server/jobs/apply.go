package jobs

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/logs"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

// applyWorker applies green commits.
type applyWorker struct {
	river.WorkerDefaults[ApplyArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (w *applyWorker) Timeout(*river.Job[ApplyArgs]) time.Duration {
	return applyTimeout + w.Config.ApplyTimeout
}

// Work resumes an interrupted apply or starts a new one, and then has the branch reconciled.
func (w *applyWorker) Work(ctx context.Context, job *river.Job[ApplyArgs]) error {
	a := job.Args
	untilStop, leave, ok := w.applies.enter(ctx, job.ID)
	if !ok {
		return river.JobSnooze(handoverWait)
	}
	defer leave()
	slot, err := w.takeSlot(ctx, job)
	if err != nil {
		return err
	}
	defer slot.leave()
	client, err := w.Sites.Open(ctx, a.RepoKey)
	if errors.Is(err, matching.ErrArchived) {
		return w.keepIfInterrupted(ctx, a)
	}
	if err != nil {
		return retryLater(err)
	}
	if free, err := w.checkUnread(ctx, client, job); !free {
		return err
	}
	steps, control, err := w.control(untilStop, job.JobRow)
	if err != nil {
		return err
	}
	defer control.stop()
	steps = w.cancelSteps(steps, client.Repo, slot)
	start := time.Now()
	done, journal, err := w.apply(steps, client, a, slot, control, w.holdSteps(client, job, control))
	var held *lease.Held
	var refusal *repository.Refusal
	switch {
	case err != nil && errors.Is(context.Cause(untilStop), errStopping):
		return fmt.Errorf("%w: %w (%w)", errStopping, err, river.JobSnooze(handoverWait))
	case errors.Is(err, errOtherApply):
		return river.JobSnooze(lockWait)
	case errors.Is(err, applying.ErrAlone):
		return river.JobSnooze(10 * time.Second)
	case errors.As(err, &held):
		w.Log.InfoContext(ctx, "another apply holds the lease", "holder", held.Holder)
		return fmt.Errorf("%w (%w)", held, river.JobSnooze(10*time.Second))
	case errors.As(err, &refusal):
		w.Log.InfoContext(ctx, "nothing to apply", "why", refusal.Message)
		// Reconcile the branch again. An apply that became due while this job ran was dropped as its duplicate.
		return finish(ctx, w.DB, job, func(tx *sql.Tx) error {
			return w.Queue.wakeTx(ctx, tx, a.RepoKey, a.Branch)
		})
	case err != nil:
		return w.reportOnCommit(ctx, client, job.JobRow, a.Commit, a.Branch, "apply", err)
	}
	applying.MarkCancelled(done, runctl.Cancelled(steps))
	return w.save(ctx, client, job, done, journal, time.Since(start))
}

// keepIfInterrupted handles the apply job of an archived repository. It snoozes the job if a run must be resumed once
// the repository is unarchived, and otherwise ends it.
func (w *applyWorker) keepIfInterrupted(ctx context.Context, a ApplyArgs) error {
	running, err := w.runningIDs(ctx, a)
	if err != nil || len(running) == 0 {
		return err
	}
	return river.JobSnooze(w.Config.Sweep)
}

// save stores the result and completes the job.
func (w *applyWorker) save(ctx context.Context, client *repository.Client, job *river.Job[ApplyArgs], done *applying.Apply, journal *storage.Journal, took time.Duration) error {
	a := job.Args
	clearDrift, err := w.clearDrift(ctx, a, done)
	if err != nil {
		return err
	}
	notifyApply, err := w.announcer.notifyApply(ctx, client, done, a.asked())
	if err != nil {
		return err
	}
	err = finish(ctx, w.DB, job, func(tx *sql.Tx) error {
		if err := journal.SaveTx(ctx, tx, done); err != nil {
			return err
		}
		if err := clearDrift(tx); err != nil {
			return err
		}
		if err := notifyApply(tx, journal.ID()); err != nil {
			return err
		}
		if err := w.audit(ctx, tx, client, journal, done); err != nil {
			return err
		}
		return w.Queue.wakeTx(ctx, tx, a.RepoKey, a.Branch)
	})
	if err != nil || done.Report.Status == report.Planned { // the apply has not ended yet
		return err
	}
	w.Metrics.Applied(string(done.Report.Status), took)
	w.Log.InfoContext(ctx, "apply", "commit", done.Report.Head, "status", done.Report.Status,
		"digest", done.Report.Digest.String(), "took", took.Round(time.Millisecond))
	dropRun(done.Dir)
	return nil
}

// serverActor is the actor of the audit rows that no user caused.
const serverActor = "server"

// audit stores the audit row of an apply that has ended or was refused. The row names what approved the apply, or why it was
// refused.
func (w *applyWorker) audit(ctx context.Context, tx *sql.Tx, client *repository.Client, j *storage.Journal, a *applying.Apply) error {
	rep := a.Report
	if rep.Status == report.Planned {
		return nil
	}
	row := hosting.AuditRow{
		Actor: serverActor, Action: "apply", Digest: rep.Digest, Rule: a.State.Via, Result: string(rep.Status),
		Detail: fmt.Sprintf("%s to %s, run %d: %s", rep.Head, rep.Env, j.ID(), applying.Changed(a)),
	}
	if pulls := storage.Summary(hosting.Run{Apply: a}).Pulls; pulls != "" {
		row.Detail = pulls + "; " + row.Detail
	}
	if rep.Refusal != "" {
		row.Rule = string(rep.Refusal)
	}
	return w.Facts.AuditTx(ctx, tx, client.Repo, row)
}

// apply resumes an interrupted apply of the environment, or else starts one.
func (w *applyWorker) apply(ctx context.Context, client *repository.Client, a ApplyArgs, s *applySlot, c *control, held runctl.Held) (*applying.Apply, *storage.Journal, error) {
	in := applying.ApplyInput{Client: client, Branch: a.Branch, Env: a.Env, Project: a.Project, Held: held, Unattended: true}
	in = applying.Beside(in, applying.Overlap{Lease: &s.env.lease})
	running, err := w.runningIDs(ctx, a)
	if err != nil {
		return nil, nil, err
	}
	id := s.interrupted(running)
	if id == 0 {
		return w.start(ctx, in, a, s, c)
	}
	stored, err := w.Facts.Run(ctx, id)
	if err == nil && stored.Status != hosting.RunRunning { // the run's own job has just finished it
		err = errOtherApply
	}
	if err == nil {
		err = w.adopt(ctx, s, id)
	}
	if err != nil {
		return nil, nil, err
	}
	c.subject = steplog.OfApply(client.Repo, a.Env, a.Project, stored.Apply.Report.Head)
	dir := stored.Apply.Dir
	defer c.signal.OnCancel(func() { w.interruptApplies(ctx, dir) })()
	return w.resume(ctx, in, s, stored)
}

func (w *applyWorker) start(ctx context.Context, in applying.ApplyInput, a ApplyArgs, s *applySlot, c *control) (*applying.Apply, *storage.Journal, error) {
	client := in.Client
	overlap, overlapErr := w.overlap(ctx, client, a, s)
	stored, found, err := w.Facts.NewestRun(ctx, client.Repo, a.Env, a.Project)
	if err := errors.Join(overlapErr, err); err != nil {
		return nil, nil, err
	}
	in.Found = func(commit string) error {
		c.subject = steplog.OfApply(client.Repo, a.Env, a.Project, commit)
		return nil
	}
	if len(overlap.Running) == 0 { // repairs and corrections run alone
		if err := w.repair(ctx, in, a); err != nil {
			return nil, nil, err
		}
		in.Correct, err = w.correction(ctx, in, a, stored)
		if err != nil {
			return nil, nil, err
		}
	}
	if err := w.Reconciler.Ready(ctx, in, a.asked() || len(in.Correct) > 0); err != nil {
		return nil, nil, err
	}
	if in, err = w.join(ctx, in, overlap, stored); err != nil {
		return nil, nil, err
	}
	if a.asked() {
		scope := a.scope()
		scope.AskedAt = gate.Timestamp(s.job.CreatedAt)
		if err := applying.EndHolds(ctx, client, a.Project, a.Env, scope); err != nil {
			return nil, nil, err
		}
	}
	in.Found = func(commit string) error {
		c.subject = steplog.OfApply(client.Repo, a.Env, a.Project, commit)
		if err := w.endLeaseWait(ctx, client.Repo, a); err != nil {
			return err
		}
		if err := w.Reconciler.Recorded(ctx, in, commit); err != nil || !a.asked() {
			return err
		}
		return w.Reconciler.ShowRetry(ctx, client.Repo, stored, true)
	}
	j := w.Facts.NewJournal(client.Repo, a.Env, a.Project)
	logs.Add(ctx, slog.Any(logs.Run, j))
	in.Journal = w.journal(j, s, client)
	in.Dir = filepath.Join(w.RunsDir, "apply-"+w.Stage.NewID())
	if found {
		in.Earlier = stored.Apply
	}
	done, err := parallel.Catch(func() (*applying.Apply, error) { return applying.Run(ctx, w.Stage, in) })
	if err != nil && !j.Kept() {
		dropRun(in.Dir) // a stored run needs its saved plans to resume
		if a.asked() {
			err = errors.Join(err, w.Reconciler.ShowRetry(ctx, client.Repo, stored, false))
		}
	}
	return done, j, err
}

// maxResumes is how often resuming an apply may fail before it is abandoned for a new one. Waiting for a rate limit or an
// unreachable remote does not count.
const maxResumes = 20

func (w *applyWorker) resume(ctx context.Context, in applying.ApplyInput, s *applySlot, stored hosting.Run) (*applying.Apply, *storage.Journal, error) {
	a := stored.Apply
	j := w.Facts.Reopen(in.Client.Repo, stored)
	logs.Add(ctx, slog.Any(logs.Run, j))
	in.Journal = w.journal(j, s, in.Client)
	in.SharedJournal = j.Shared()
	in.Dir = a.Dir
	done, err := parallel.Catch(func() (*applying.Apply, error) { return applying.Resume(ctx, w.Stage, in, a) })
	var held *lease.Held
	var refusal *repository.Refusal
	// A shutdown, an outage or a held lease does not count as a failed attempt.
	_, temporary := retryAfter(err)
	if err == nil || ctx.Err() != nil || temporary || errors.As(err, &held) {
		return done, j, err
	}
	a.Tries++
	if a.Tries < maxResumes && !errors.As(err, &refusal) {
		return nil, nil, errors.Join(err, j.Save(ctx, a))
	}
	w.Log.ErrorContext(ctx, "cannot resume the apply", "commit", a.Report.Head, "error", err)
	a.Abandon(w.Stage.Words(ctx, err))
	return a, j, nil
}

// dropRun removes the directory of a run. It keeps one whose Terraform process is still running, and one that has a group's
// state which is not yet split back into the states of its roots.
func dropRun(dir string) {
	if dir == "" || anyRunning(supervisedIn(dir, "members")) || terraform.UnsettledIn(filepath.Join(dir, "groups")) {
		return
	}
	// What is left is removed at the next start.
	_ = git.RemoveWorktree(dir)
}

// dropLeftovers removes the directories that a killed server left behind, except those of applies that will be resumed.
func (j *Jobs) dropLeftovers(ctx context.Context) error {
	dirs, err := j.Facts.RunDirs(ctx)
	if err != nil {
		return err
	}
	wanted := map[string]bool{}
	for _, dir := range dirs {
		wanted[filepath.Base(dir)] = true // the path of the state directory may have changed
	}
	entries, err := os.ReadDir(j.RunsDir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		ours := e.Name() == "record" || strings.HasPrefix(e.Name(), "plan-") || strings.HasPrefix(e.Name(), "apply-")
		if ours && !wanted[e.Name()] {
			dropRun(filepath.Join(j.RunsDir, e.Name()))
		}
	}
	return nil
}
