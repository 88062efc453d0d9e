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

	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/parallel"
	"github.com/chant-bot/chant/app/logs"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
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

// Work carries an interrupted apply on, or makes a new one, and settles what it
// carried.
func (w *applyWorker) Work(ctx context.Context, job *river.Job[ApplyArgs]) error {
	a := job.Args
	untilStop, leave, ok := w.applies.enter(ctx, job.ID)
	if !ok {
		return river.JobSnooze(handoverWait)
	}
	defer leave()
	seat, err := w.takeSeat(ctx, job)
	if err != nil {
		return err
	}
	defer seat.leave()
	site, err := w.Sites.Open(ctx, a.RepoKey)
	if errors.Is(err, matching.ErrArchived) {
		return w.keepIfInterrupted(ctx, a)
	}
	if err != nil {
		return retryLater(err)
	}
	if free, err := w.unlessHeld(ctx, site, job); !free {
		return err
	}
	steps, control, err := w.control(untilStop, job.JobRow)
	if err != nil {
		return err
	}
	defer control.stop()
	steps = w.holdSteps(steps, site, job, control)
	steps = w.cancelSteps(steps, site.Repo, seat)
	start := time.Now()
	done, journal, err := w.apply(steps, site, a, seat, control)
	var held *lease.Held
	var refusal *failure.Refusal
	switch {
	case err != nil && errors.Is(context.Cause(untilStop), errStopping):
		return fmt.Errorf("%w: %w (%w)", errStopping, err, river.JobSnooze(handoverWait))
	case errors.Is(err, errOthersRun):
		return river.JobSnooze(lockWait)
	case errors.Is(err, applying.ErrAlone):
		return river.JobSnooze(10 * time.Second)
	case errors.As(err, &held):
		w.Log.InfoContext(ctx, "another apply holds the lease", "holder", held.Holder)
		return fmt.Errorf("%w (%w)", held, river.JobSnooze(10*time.Second))
	case errors.As(err, &refusal):
		w.Log.InfoContext(ctx, "nothing to apply", "why", refusal.Message)
		// Whoever found one due while this one ran has queued none.
		return finish(ctx, w.DB, job, func(tx *sql.Tx) error {
			return w.Queue.wakeTx(ctx, tx, a.RepoKey, a.Branch)
		})
	case err != nil:
		return w.reportOnCommit(ctx, site, job.JobRow, a.Commit, a.Branch, "apply", err)
	}
	applying.MarkCancelled(done, runctl.Cancelled(steps))
	return w.save(ctx, site, job, done, journal, time.Since(start))
}

// keepIfInterrupted ends the job of an archived repository, unless it has a run to resume once that is in use again.
func (w *applyWorker) keepIfInterrupted(ctx context.Context, a ApplyArgs) error {
	running, err := w.runningIDs(ctx, a)
	if err != nil || len(running) == 0 {
		return err
	}
	return river.JobSnooze(w.Config.Sweep)
}

// save stores the result and completes the job.
func (w *applyWorker) save(ctx context.Context, site *repository.Client, job *river.Job[ApplyArgs], done *applying.Apply, journal *facts.Journal, took time.Duration) error {
	a := job.Args
	clearDrift, err := w.clearDrift(ctx, a, done)
	if err != nil {
		return err
	}
	notifyApply, err := w.announcer.notifyApply(ctx, site, done, a.asked())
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
		if err := w.audit(ctx, tx, site, journal, done); err != nil {
			return err
		}
		return w.Queue.wakeTx(ctx, tx, a.RepoKey, a.Branch)
	})
	if err != nil || done.Report.Status == report.Planned { // it is carried on, and ends then
		return err
	}
	w.Metrics.Applied(string(done.Report.Status), took)
	w.Log.InfoContext(ctx, "apply", "commit", done.Report.Head, "status", done.Report.Status,
		"digest", done.Report.Digest.String(), "took", took.Round(time.Millisecond))
	dropRun(done.Dir)
	return nil
}

// server is who decides where no person does.
const server = "server"

// audit leaves the row of an apply that is over, or was not let happen. What it
// rests on stands in the rule: the gate's approval, or those of the merges.
func (w *applyWorker) audit(ctx context.Context, tx *sql.Tx, site *repository.Client, j *facts.Journal, a *applying.Apply) error {
	rep := a.Report
	if rep.Status == report.Planned {
		return nil
	}
	row := hosting.AuditRow{
		Actor: server, Action: "apply", Digest: rep.Digest, Rule: a.State.Via, Result: string(rep.Status),
		Detail: fmt.Sprintf("%s to %s, run %d: %s", rep.Head, rep.Env, j.ID(), applying.Changed(a)),
	}
	if pulls := facts.Summary(hosting.Run{Apply: a}).Pulls; pulls != "" {
		row.Detail = pulls + "; " + row.Detail
	}
	if rep.Refusal != "" {
		row.Rule = string(rep.Refusal)
	}
	return w.Facts.AuditTx(ctx, tx, site.Repo, row)
}

// apply resumes an interrupted apply of the environment, or else starts one.
func (w *applyWorker) apply(ctx context.Context, site *repository.Client, a ApplyArgs, s *seat, c *control) (*applying.Apply, *facts.Journal, error) {
	in := applying.Beside(applying.ApplyInput{Site: site, Branch: a.Branch, Env: a.Env, Member: a.Member}, applying.Overlap{Lease: &s.crew.lease})
	running, err := w.runningIDs(ctx, a)
	if err != nil {
		return nil, nil, err
	}
	id := s.interrupted(running)
	if id == 0 {
		return w.start(ctx, in, a, s, c)
	}
	kept, err := w.Facts.Run(ctx, id)
	if err == nil && kept.Status != hosting.RunRunning { // its job has just ended
		err = errOthersRun
	}
	if err == nil {
		err = w.adopt(ctx, s, id)
	}
	if err != nil {
		return nil, nil, err
	}
	c.subject = steplog.OfApply(site.Repo, a.Env, a.Member, kept.Apply.Report.Head)
	dir := kept.Apply.Dir
	defer c.signal.OnCancel(func() { w.interruptApplies(ctx, dir) })()
	return w.resume(ctx, in, s, kept)
}

func (w *applyWorker) start(ctx context.Context, in applying.ApplyInput, a ApplyArgs, s *seat, c *control) (*applying.Apply, *facts.Journal, error) {
	site := in.Site
	overlap, overlapErr := w.overlap(ctx, site, a, s)
	kept, found, err := w.Facts.NewestRun(ctx, site.Repo, a.Env, a.Member)
	if err := errors.Join(overlapErr, err); err != nil {
		return nil, nil, err
	}
	in.Found = func(commit string) error {
		c.subject = steplog.OfApply(site.Repo, a.Env, a.Member, commit)
		return nil
	}
	if len(overlap.Running) == 0 { // repairs and corrections run alone
		if err := w.repair(ctx, in, a); err != nil {
			return nil, nil, err
		}
		if in.Correct, err = w.correction(ctx, in, a, kept); err != nil {
			return nil, nil, err
		}
	}
	if err := w.Reconciler.Ready(ctx, in, a.asked() || len(in.Correct) > 0); err != nil {
		return nil, nil, err
	}
	if in, err = w.join(ctx, in, overlap, kept); err != nil {
		return nil, nil, err
	}
	if a.asked() {
		scope := a.scope()
		scope.AskedAt = gate.Timestamp(s.job.CreatedAt)
		if err := applying.EndHolds(ctx, site, a.Member, a.Env, scope); err != nil {
			return nil, nil, err
		}
	}
	in.Found = func(commit string) error {
		c.subject = steplog.OfApply(site.Repo, a.Env, a.Member, commit)
		if err := w.endLeaseWait(ctx, site.Repo, a); err != nil {
			return err
		}
		if err := w.Reconciler.Recorded(ctx, in, commit); err != nil || !a.asked() {
			return err
		}
		return w.Reconciler.ShowRetry(ctx, site.Repo, kept, true)
	}
	j := w.Facts.NewJournal(site.Repo, a.Env, a.Member)
	logs.Add(ctx, slog.Any(logs.Run, j))
	in.Journal, in.Dir = w.journal(j, s, site), filepath.Join(w.RunsDir, "apply-"+w.Stage.NewID())
	if found {
		in.Earlier = kept.Apply
	}
	done, err := parallel.Catch(func() (*applying.Apply, error) { return applying.Run(ctx, w.Stage, in) })
	if err != nil && !j.Kept() {
		dropRun(in.Dir) // else it is carried on, with the plans in there
		if a.asked() {
			err = errors.Join(err, w.Reconciler.ShowRetry(ctx, site.Repo, kept, false))
		}
	}
	return done, j, err
}

// resumes is how often carrying an apply on may fail before it is given up and a
// fresh one decides. Tries come a minute apart at most; a remote or a forge that
// asks to wait does not count.
const resumes = 20

func (w *applyWorker) resume(ctx context.Context, in applying.ApplyInput, s *seat, kept hosting.Run) (*applying.Apply, *facts.Journal, error) {
	a, j := kept.Apply, w.Facts.Reopen(in.Site.Repo, kept)
	logs.Add(ctx, slog.Any(logs.Run, j))
	in.Journal, in.Dir = w.journal(j, s, in.Site), a.Dir
	done, err := parallel.Catch(func() (*applying.Apply, error) { return applying.Resume(ctx, w.Stage, in, a) })
	var held *lease.Held
	var refusal *failure.Refusal
	// A later try has a chance where nothing of this one was wrong.
	_, early := retryAfter(err)
	if err == nil || ctx.Err() != nil || early || errors.As(err, &held) {
		return done, j, err
	}
	if a.Tries++; a.Tries < resumes && !errors.As(err, &refusal) {
		return nil, nil, errors.Join(err, j.Save(ctx, a))
	}
	w.Log.ErrorContext(ctx, "cannot resume the apply", "commit", a.Report.Head, "error", err)
	a.Abandon(w.Stage.Words(ctx, err))
	return a, j, nil
}

// dropRun removes the directory of a run, unless something that it started still
// lives: an orphan needs its files, and its locks keep others away from them. Nor does
// it where the state of a group is still to be given to its members.
func dropRun(dir string) {
	if dir == "" || anyRunning(supervisedIn(dir, "members")) || terraform.UnsettledIn(filepath.Join(dir, "groups")) {
		return
	}
	// What is left is removed at the next start.
	_ = git.RemoveWorktree(dir)
}

// dropLeftovers removes what a killed server left of plans, records and applies
// that nobody carries on.
func (j *Jobs) dropLeftovers(ctx context.Context) error {
	dirs, err := j.Facts.RunDirs(ctx)
	if err != nil {
		return err
	}
	wanted := map[string]bool{}
	for _, dir := range dirs {
		wanted[filepath.Base(dir)] = true // however the state directory was spelled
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
