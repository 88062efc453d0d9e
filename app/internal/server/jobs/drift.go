package jobs

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/notify"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/drift"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// queueDrift has one worker, so that checks never occupy those of pull requests.
const queueDrift = "drift"

// driftArgs checks the environments of a repository whose last check is too old.
type driftArgs struct {
	RepoKey string `json:"repo"`
	// Env and Project name one that a person has asked to check now.
	Env     string `json:"env,omitempty"`
	Project string `json:"member,omitempty"`
	// IfDue marks a scheduled check of Env that the server has passed to the environment's pool of workers.
	IfDue bool `json:"ifDue,omitempty"`
}

// driftRetry is how long a requested check waits for a running apply before it looks again.
const driftRetry = 15 * time.Second

// Kind implements river.JobArgs.
func (driftArgs) Kind() string { return "drift" }

// InsertOpts implements river.JobArgsWithInsertOpts.
func (driftArgs) InsertOpts() river.InsertOpts { return uniqueIn(queueDrift) }

func (j *Jobs) driftIsOld(d storage.Drift) bool {
	interval := j.Config.DriftInterval
	expired := interval > 0 && j.Stage.Now().Sub(d.CheckedAt) >= interval
	return d.Due || expired
}

// visitDrift queues a check if one is due, or if changed refs may have added an environment.
func (s *repoSweep) visitDrift(ctx context.Context) error {
	key := s.visits.repoKey
	checks, err := s.Facts.Drift(ctx, key)
	switch {
	case err != nil:
		return err
	case s.Config.DriftInterval == 0 && !slices.ContainsFunc(checks, func(d storage.Drift) bool { return d.Unscheduled }):
		return s.deleteDrift(ctx, key, checks)
	case slices.ContainsFunc(checks, s.driftIsOld):
		return s.Queue.insert(ctx, driftArgs{RepoKey: key})
	}
	return s.visit(sweepItem{name: "drift", fingerprint: s.refsFingerprint(), period: cmp.Or(s.Config.DriftInterval, 24*time.Hour)}, func() (bool, error) {
		return false, s.Queue.insert(ctx, driftArgs{RepoKey: key})
	})
}

func (j *Jobs) deleteDrift(ctx context.Context, repoKey string, checks []storage.Drift) error {
	for _, d := range checks {
		if err := j.DB.InTx(ctx, func(tx *sql.Tx) error {
			return store.NewDriftChecks(j.DB).Delete(ctx, tx, store.RunTarget{RepoKey: repoKey, Env: d.Env, Project: d.Project})
		}); err != nil {
			return err
		}
	}
	return nil
}

type driftWorker struct {
	river.WorkerDefaults[driftArgs]
	*Jobs
}

// Timeout implements river.Worker. Each root has the plan timeout.
func (*driftWorker) Timeout(*river.Job[driftArgs]) time.Duration { return applyTimeout }

// Work checks the due environments in turn, and deletes the checks of removed ones.
func (w *driftWorker) Work(ctx context.Context, job *river.Job[driftArgs]) error {
	client, err := w.Sites.Open(ctx, job.Args.RepoKey)
	if err != nil {
		return retryLater(err)
	}
	stored, err := w.Facts.Drift(ctx, job.Args.RepoKey)
	if err != nil {
		return err
	}
	branches, err := w.Queue.branches(ctx, client.Repo, client.DefaultBranch)
	if err != nil {
		return err
	}
	for _, branch := range branches {
		bound, _, err := client.BoundNow(ctx, branch)
		switch {
		case errors.Is(err, repository.ErrGone):
			continue
		case repository.ForUser(err) != nil:
			return nil //nolint:nilerr // the branch's status reports an invalid declaration
		case err != nil:
			return retryLater(err)
		}
		for _, at := range bound.Places(branch, w.Stage.DefaultEnv) {
			if at.Env.InCI() { // the server has no credentials for this environment
				continue
			}
			i := slices.IndexFunc(stored, func(d storage.Drift) bool { return d.Env == at.Env.Name && d.Project == at.Project })
			due := w.Config.DriftInterval > 0
			if i >= 0 {
				due = w.driftIsOld(stored[i])
				stored = slices.Delete(stored, i, i+1)
			}
			isNamed := job.Args.Env == at.Env.Name && job.Args.Project == at.Project
			requested := isNamed && !job.Args.IfDue
			var err error
			switch {
			case !due && !requested:
			case isNamed || !w.Queue.ByEnv():
				err = w.check(ctx, client, branch, at, requested)
			case job.Args.Env == "":
				err = w.Queue.insert(ctx, driftArgs{RepoKey: job.Args.RepoKey, Env: at.Env.Name, Project: at.Project, IfDue: true})
			}
			switch {
			case errors.Is(err, drift.ErrOverlapped) && requested:
				return river.JobSnooze(driftRetry)
			case errors.Is(err, drift.ErrOverlapped): // a later sweep checks again
			case err != nil:
				return retryLater(err)
			}
		}
	}
	return w.deleteDrift(ctx, job.Args.RepoKey, stored)
}

// check stores one environment's result and queues its correction. While an apply runs, it stores
// nothing and returns drift.ErrOverlapped.
func (w *driftWorker) check(ctx context.Context, client *repository.Client, branch string, at repository.StatusPlace, requested bool) error {
	last, _, lastErr := w.Facts.NewestRun(ctx, client.Repo, at.Env.Name, at.Project)
	running, err := w.Facts.RunningIDs(ctx, client.Repo.Key(), at.Env.Name, at.Project)
	if err := errors.Join(lastErr, err); err != nil || len(running) > 0 {
		return cmp.Or(err, drift.ErrOverlapped)
	}
	dir := filepath.Join(w.RunsDir, "plan-"+w.Stage.NewID())
	defer os.RemoveAll(dir)
	result, err := parallel.Catch(func() (*drift.Result, error) {
		result, err := drift.Check(runctl.With(ctx, w.options()), w.Stage, drift.Input{
			Client: client, Branch: branch, Env: at.Env.Name, Project: at.Project, Dir: dir,
		})
		return &result, err
	})
	if errors.Is(err, drift.ErrOverlapped) {
		return err
	}
	if errors.Is(err, drift.ErrNotApplied) && !requested {
		return nil
	}
	if _, temporary := retryAfter(err); temporary || ctx.Err() != nil {
		return errors.Join(err, ctx.Err())
	}
	d := storage.Drift{Env: at.Env.Name, Project: at.Project, CheckedAt: w.Stage.Now(), Unscheduled: w.Config.DriftInterval == 0}
	correctable := at.Env.ApplyOnMerge
	var changes []notify.Change
	switch {
	case errors.Is(err, drift.ErrNotApplied):
		d.Error = drift.ErrNotApplied.Error()
	case err != nil:
		d.Error = w.Stage.Words(ctx, err)
	default:
		summarize(&d, *result)
		correctable = correctable && !result.Partial
		changes = driftChanges(*result)
	}
	w.Log.InfoContext(ctx, "drift check", "env", d.Env, "member", d.Project, "commit", d.Commit, "drifted", d.Roots, "problem", d.Error)
	notifyDrift, err := w.announcer.notifyDrift(ctx, client.Repo, d, changes)
	if err != nil {
		return err
	}
	return w.DB.InTx(ctx, func(tx *sql.Tx) error {
		if err := notifyDrift(tx); err != nil {
			return err
		}
		if err := w.Facts.SaveDrift(ctx, tx, client.Repo.Key(), d); err != nil || !correctable || !needsCorrection(d, last.Apply) {
			return err
		}
		_, err := w.client.InsertTx(ctx, tx, ApplyArgs{RepoKey: client.Repo.Key(), Branch: branch, Env: d.Env, Project: d.Project, Commit: d.Commit, Drift: true}, nil)
		return err
	})
}

func summarize(d *storage.Drift, result drift.Result) {
	d.Commit = result.Commit
	d.Components = result.Components()
	for _, m := range result.With(drift.Drifted) {
		d.Roots = append(d.Roots, m.Member)
	}
	for _, m := range result.With(drift.InSync) {
		d.InSync = append(d.InSync, m.Member)
	}
	var problems []string
	for _, m := range result.Unchecked() {
		problems = append(problems, m.Member+": "+m.Reason)
	}
	d.Error = cmp.Or(strings.Join(problems, "\n"), result.Warning)
}

// needsCorrection reports whether a check starts a correction. last is the environment's newest run, or nil.
func needsCorrection(d storage.Drift, last *applying.Apply) bool {
	if !applying.OpenCorrection(last) {
		return len(d.Roots) > 0
	}
	if len(d.Roots) == 0 {
		return d.Error == "" // the correction will find no changes, which ends the waiting run
	}
	return last.Report.Status != report.Failed // a failed apply is never retried automatically
}

// correction returns the components whose drift an apply job corrects, or none for an ordinary apply.
func (w *applyWorker) correction(ctx context.Context, in applying.ApplyInput, a ApplyArgs, last hosting.Run) ([]string, error) {
	if a.Drift {
		d, _, err := w.driftOf(ctx, a)
		switch {
		case err != nil:
			return nil, err
		case !needsCorrection(d, last.Apply):
			return nil, repository.Refusef("the drift of %s needs no new correction", a.Env)
		case len(d.Roots) > 0:
			return d.Components, nil
		}
		return last.Apply.Correction.Components, nil
	}
	if !applying.OpenCorrection(last.Apply) {
		return nil, nil
	}
	t, err := applying.GreenTarget(ctx, w.Stage, in)
	if err != nil || !t.Done || t.Commit != last.Apply.Report.Head {
		return nil, err
	}
	if due, err := w.Reconciler.Reader().CorrectionDue(ctx, in.Client, last); err != nil || !due && !a.asked() {
		return nil, err
	}
	return last.Apply.Correction.Components, nil
}

func (w *applyWorker) driftOf(ctx context.Context, a ApplyArgs) (storage.Drift, bool, error) {
	checks, err := w.Facts.Drift(ctx, a.RepoKey)
	i := slices.IndexFunc(checks, func(d storage.Drift) bool { return d.Env == a.Env && d.Project == a.Project })
	if i < 0 {
		return storage.Drift{}, false, err
	}
	return checks[i], true, nil
}

// clearDrift returns a write that removes the roots of a successful apply from the stored drift check. If drifted roots
// remain after the apply of a merge, it queues a new check, which starts a correction at the new commit.
func (w *applyWorker) clearDrift(ctx context.Context, a ApplyArgs, done *applying.Apply) (func(*sql.Tx) error, error) {
	d, found, err := w.driftOf(ctx, a)
	return func(tx *sql.Tx) error {
		if !found || !hosting.HasSucceeded(hosting.Run{Apply: done}) {
			return nil
		}
		for _, m := range done.Report.Members {
			if i := slices.Index(d.Roots, m.Member); i >= 0 {
				d.Roots = slices.Delete(d.Roots, i, i+1)
				d.InSync = append(d.InSync, m.Member)
				d.CorrectedAt = w.Stage.Now()
			}
		}
		d.Due = len(d.Roots) > 0 && (d.Due || done.Correction == nil)
		if d.Due {
			if _, err := w.client.InsertTx(ctx, tx, driftArgs{RepoKey: a.RepoKey}, nil); err != nil {
				return err
			}
		}
		return w.Facts.SaveDrift(ctx, tx, a.RepoKey, d)
	}, err
}
