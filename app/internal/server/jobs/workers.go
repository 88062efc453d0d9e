package jobs

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riversqlite"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/logs"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/sql/store"
)

// driver satisfies the type parameter of river.JobCompleteTx. River uses the running client's own driver, so this also works
// with PostgreSQL.
type driver = *riversqlite.Driver

// reconcileWorker reconciles pull requests, branches and merge queue commits.
type reconcileWorker struct {
	river.WorkerDefaults[ReconcileArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*reconcileWorker) Timeout(*river.Job[ReconcileArgs]) time.Duration { return shortJobTimeout }

// Work reconciles the subject once for all changes so far. If more arrive meanwhile, it queues another job.
func (w *reconcileWorker) Work(ctx context.Context, job *river.Job[ReconcileArgs]) error {
	a := job.Args
	w.Inbox.Yield(ctx, maxYield)
	subject := store.Subject{RepoKey: a.RepoKey, Kind: store.SubjectKind(a.Subject), Name: a.Name}
	unlock, err := awaitLock(ctx, w.replica, "settle", a.RepoKey, a.Subject, a.Name)
	if err != nil {
		return err
	}
	defer unlock()
	state, err := w.Subjects.Get(ctx, subject)
	covered := err == nil && state.Settled >= a.Generation
	if errors.Is(err, store.ErrNotFound) || covered {
		return nil
	}
	if err != nil {
		return err
	}
	client, err := w.Sites.Open(ctx, a.RepoKey)
	if err != nil {
		return retryLater(err)
	}
	if age := time.Since(job.CreatedAt); age < lockWait && isUntrackedBranch(client, state) {
		return river.JobSnooze(lockWait - age)
	}
	open, err := w.reconcile(ctx, client, state, job.CreatedAt)
	if err != nil {
		w.showFailure(ctx, client, job.JobRow, state, err)
		return retryLater(err)
	}
	return finish(ctx, w.DB, job, func(tx *sql.Tx) error {
		if err := w.Subjects.SetOpen(ctx, tx, subject, open); err != nil {
			return err
		}
		again, err := w.Subjects.EndSettle(ctx, tx, subject, state.Generation)
		if err != nil || !again {
			return err
		}
		return w.Queue.queueReconcileTx(ctx, tx, subject, state.Generation+1)
	})
}

// isUntrackedBranch reports whether a subject is a branch that no environment is known to deploy. That is usually the head
// of a pull request, whose own reconciliation fetches the same commits and should go first.
func isUntrackedBranch(client *repository.Client, state store.SubjectState) bool {
	return state.Kind == store.SubjectBranch && state.Name != client.DefaultBranch && (state.Settled == 0 || !state.Open)
}

func (w *reconcileWorker) reconcile(ctx context.Context, client *repository.Client, s store.SubjectState, since time.Time) (open bool, err error) {
	switch s.Kind {
	case store.SubjectBranch:
		return w.Reconciler.Branch(ctx, client, s.Name)
	case store.SubjectQueue:
		return false, w.Reconciler.MergeQueue(ctx, client, s.Name)
	case store.SubjectPull:
	}
	number, err := numberOf(s.Name)
	if err != nil {
		return false, err
	}
	open, err = w.Reconciler.Pull(ctx, client, number, s.Generation)
	if err == nil && !open && s.Settled == 0 {
		err = w.Unread.awaitPull(ctx, client, number, since)
	}
	return open, err
}

// planWorker plans pull requests.
type planWorker struct {
	river.WorkerDefaults[PlanArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (w *planWorker) Timeout(*river.Job[PlanArgs]) time.Duration {
	return planTimeout + w.Config.PlanTimeout
}

// Work plans a head, unless the pull request has a newer one. It stores the plans and has the pull request reconciled.
func (w *planWorker) Work(ctx context.Context, job *river.Job[PlanArgs]) error {
	client, err := w.Sites.Open(ctx, job.Args.RepoKey)
	if err != nil {
		return retryLater(err)
	}
	if w.Queue.ByEnv() && job.Args.Env == "" {
		return w.divide(ctx, client, job)
	}
	parts := &partJobs{Jobs: w.Jobs, plan: job}
	if err := w.plan(ctx, client, job, parts.workers()); err != nil {
		return err // keep the finished parts for the next attempt
	}
	parts.end(ctx)
	return nil
}

func (w *planWorker) plan(ctx context.Context, client *repository.Client, job *river.Job[PlanArgs], workers planning.Workers) error {
	a := job.Args
	if !w.Queue.ByEnv() { // the job may be from before the operator removed the pools
		a.Env = ""
	}
	ctx, control, err := w.control(ctx, job.JobRow)
	if err != nil {
		return err
	}
	defer control.stop()
	control.subject = steplog.OfPlan(client.Repo, a.Number, a.Head)
	dir := filepath.Join(w.RunsDir, "plan-"+w.Stage.NewID())
	defer os.RemoveAll(dir)
	start := time.Now()
	request := hosting.PlanRequest{Number: a.Number, Head: a.Head, BaseBranch: a.BaseBranch, Again: a.Again, Replaces: a.Replaces}
	done, err := parallel.Catch(func() (*reconciling.PlannedChange, error) {
		if aside, is := ctx.Value(asideKey{}).(gather.Aside); is {
			return w.Reconciler.In(a.Env).PlanSetAside(ctx, client, request, aside)
		}
		if job.Queue == queueCancelled {
			return w.Reconciler.In(a.Env).FailPlan(ctx, client, request, cmp.Or(runctl.Cancelled(ctx), runctl.ErrCancelled))
		}
		return w.Reconciler.In(a.Env).PlanChange(ctx, client, request, dir, workers)
	})
	if done != nil {
		defer done.Wait()
	}
	cancelled := runctl.Cancelled(ctx)
	switch {
	case control.superseded.Load():
		// Nothing is stored, so the head is planned if it becomes current again.
		w.Log.InfoContext(ctx, "plan", "commit", a.Head, "status", "superseded")
		return finish(ctx, w.DB, job, func(tx *sql.Tx) error {
			return w.Queue.raiseTx(ctx, tx, subjectOf(a.RepoKey, hosting.PullOf(a.Number)))
		})
	case err != nil:
		return w.reportOnCommit(ctx, client, job.JobRow, a.Head, a.BaseBranch, "plan", err)
	case done == nil:
		return nil
	}
	if err := markPlansCancelled(done.Plans, a, cancelled); err != nil {
		return err
	}
	return w.save(ctx, client, job, done, time.Since(start))
}

// save stores the plans and completes the job.
func (w *planWorker) save(ctx context.Context, client *repository.Client, job *river.Job[PlanArgs], done *reconciling.PlannedChange, took time.Duration) error {
	a := job.Args
	logs.Add(ctx, slog.Int("plans", len(done.Plans)))
	stored := w.Reconciler.HandOver(client.Repo, a.Number, done)
	err := w.Facts.SavePlans(ctx, client.Repo, a.Number, a.Head, a.BaseBranch, done.BaseTip, done.Plans, done.Trust, func(tx *sql.Tx) error {
		if err := w.Queue.raiseTx(ctx, tx, subjectOf(a.RepoKey, hosting.PullOf(a.Number))); err != nil {
			return err
		}
		_, err := river.JobCompleteTx[driver](ctx, tx, job)
		return err
	})
	stored(err)
	if err != nil { // the retry plans again
		return err
	}
	for _, p := range done.Plans {
		w.Metrics.Planned(string(p.Report.Status), took)
		w.Log.InfoContext(ctx, "plan", "env", p.Report.Env, "member", p.Project, "commit", a.Head,
			"status", p.Report.Status, "digest", p.Report.Digest.String(), "took", took.Round(time.Millisecond))
	}
	return nil
}

// recordWorker records merges.
type recordWorker struct {
	river.WorkerDefaults[RecordArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (w *recordWorker) Timeout(*river.Job[RecordArgs]) time.Duration {
	return planTimeout + w.Config.PlanTimeout
}

// Work records the merges up to a branch's tip, and has the branch and their pull requests reconciled.
func (w *recordWorker) Work(ctx context.Context, job *river.Job[RecordArgs]) error {
	a := job.Args
	unlock, err := awaitLock(ctx, w.replica, strings.TrimSpace("record "+a.Env), a.RepoKey, a.Branch)
	if err != nil {
		return err
	}
	defer unlock()
	client, err := w.Sites.Open(ctx, a.RepoKey)
	if err != nil {
		return retryLater(err)
	}
	if w.Queue.ByEnv() && a.Env == "" {
		return w.divide(ctx, client, job)
	}
	if err := w.awaitUnread(ctx, client); err != nil {
		return err
	}
	in := recording.RecordInput{
		Comments: &mergeReader{comments: w.comments}, Held: w.holdMerges(client),
		Client: client, Branch: a.Branch, Tip: a.Tip, Env: a.Env, Plans: w.Facts, ServerOnly: true, LastTry: w.Stage.Now().Sub(job.CreatedAt) >= unplannedRetryPeriod,
	}
	records, err := parallel.Catch(func() ([]record.Merge, error) {
		return recording.Record(runctl.With(ctx, w.controls()), w.Stage, in)
	})
	for _, m := range records {
		w.Log.InfoContext(ctx, "record", "env", m.Env, "commit", m.Commit, "status", m.Status)
	}
	if held, ok := errors.AsType[*recording.HeldError](err); ok {
		w.Log.InfoContext(ctx, "a change of the rules is not recorded yet", "pull", held.Pull, "why", held.Why)
		return w.finishHeld(ctx, client, job, records, held.Pull)
	}
	if errors.Is(err, &river.JobSnoozeError{}) { // a comment is being read
		return cmp.Or(w.showRecorded(ctx, a, records), err)
	}
	if unplanned, ok := errors.AsType[*recording.Unplanned](err); ok {
		return w.retryUnplanned(ctx, client, job, records, unplanned)
	}
	if err != nil {
		return w.reportOnCommit(ctx, client, job.JobRow, a.Tip, a.Branch, gather.StageRecord, err)
	}
	return finish(ctx, w.DB, job, func(tx *sql.Tx) error { return w.recorded(ctx, tx, a, records) })
}

// recorded reconciles the branch, and the pull requests that the records name. Their webhooks may have been lost.
func (w *recordWorker) recorded(ctx context.Context, tx *sql.Tx, a RecordArgs, records []record.Merge) error {
	subjects := []store.Subject{subjectOf(a.RepoKey, hosting.BranchOf(a.Branch))}
	for _, m := range records {
		if m.PR != nil {
			subjects = append(subjects, subjectOf(a.RepoKey, hosting.PullOf(*m.PR)))
		}
	}
	return w.Queue.raiseTx(ctx, tx, subjects...)
}

// showRecorded is like recorded, for a job that is not complete and will run again.
func (w *recordWorker) showRecorded(ctx context.Context, a RecordArgs, records []record.Merge) error {
	if len(records) == 0 {
		return nil
	}
	return w.DB.InTx(ctx, func(tx *sql.Tx) error { return w.recorded(ctx, tx, a, records) })
}

// A merge that fails to plan is retried for unplannedRetryPeriod, because the cause may be an outage of a provider or a
// registry. Users are told once it has failed for unplannedQuietPeriod.
const (
	unplannedRetryPeriod = time.Hour
	unplannedQuietPeriod = 10 * time.Second
)

// unplannedRetryDelay doubles the time since the first attempt, up to five minutes between attempts.
func unplannedRetryDelay(tried time.Duration) time.Duration {
	return min(max(time.Second, tried), 5*time.Minute)
}

// retryUnplanned reconciles what was recorded, shows that a merge failed to plan, and snoozes the job.
func (w *recordWorker) retryUnplanned(ctx context.Context, client *repository.Client, job *river.Job[RecordArgs], records []record.Merge, u *recording.Unplanned) error {
	tried := w.Stage.Now().Sub(job.CreatedAt)
	w.Log.WarnContext(ctx, "a merge failed to plan and is tried again", "commit", u.Commit, "why", u.Message, "tried", tried)
	if err := w.showRecorded(ctx, job.Args, records); err != nil {
		return err
	}
	if tried >= unplannedQuietPeriod {
		if err := w.Reconciler.Unplanned(ctx, client, job.Args.Branch, u, job.CreatedAt.Add(unplannedRetryPeriod)); err != nil {
			return retryLater(err)
		}
	}
	return river.JobSnooze(unplannedRetryDelay(tried))
}

// tickWorker tags green commits.
type tickWorker struct {
	river.WorkerDefaults[TickArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*tickWorker) Timeout(*river.Job[TickArgs]) time.Duration { return shortJobTimeout }

// Work tags the commits whose checks have passed, and has the branch reconciled if anything changed.
func (w *tickWorker) Work(ctx context.Context, job *river.Job[TickArgs]) error {
	a := job.Args
	unlock, err := awaitLock(ctx, w.replica, "tick", a.RepoKey, a.Branch)
	if err != nil {
		return err
	}
	defer unlock()
	client, err := w.Sites.Open(ctx, a.RepoKey)
	if err != nil {
		return retryLater(err)
	}
	judged, err := recording.JudgeBranch(ctx, w.Stage, client, a.Branch)
	for _, j := range judged {
		if j.Rejected != nil { // the next tick tries again
			w.Log.WarnContext(ctx, "a tag was rejected", "error", j.Rejected)
		}
	}
	if err := errors.Join(err, w.Reconciler.Ticked(ctx, client, a.Branch, judged)); err != nil {
		return retryLater(err)
	}
	if _, err := recording.PruneGreenTags(ctx, w.Stage, client, a.Branch); err != nil { // the next tick tries again
		w.Log.WarnContext(ctx, "old green tags were not pruned", "error", err)
	}
	return nil
}
