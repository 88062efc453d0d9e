package jobs

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/sql/store"
)

// SweepAfterReload queues a sweep of its own, unless this process is a worker.
func (j *Jobs) SweepAfterReload(ctx context.Context) error {
	if !j.Pools.Serves() {
		return nil
	}
	return j.Queue.insert(ctx, SweepArgs{Reload: j.Stage.NewID()})
}

// sweepWorker makes up for lost webhooks.
type sweepWorker struct {
	river.WorkerDefaults[SweepArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*sweepWorker) Timeout(*river.Job[SweepArgs]) time.Duration { return shortJobTimeout }

// Work requeues unfinished reconciliations, deletes expired data, and queues a sweep of each repository. Those are separate
// jobs, so that an unreadable repository delays no other.
func (w *sweepWorker) Work(ctx context.Context, job *river.Job[SweepArgs]) error {
	return errors.Join(w.repositories(ctx, job.Args), w.subjects(ctx), w.Queue.reroute(ctx), w.matches(ctx, job.Args), w.Sites.Maintain(ctx), w.deleteExpired(ctx))
}

// How long old data is kept. Plans and runs are only needed for their pages, because the ledger has every approval and
// apply. Refusals are only in the audit, whose rows are small.
const (
	runRetention   = 90 * 24 * time.Hour
	auditRetention = 2 * 365 * 24 * time.Hour
)

// deleteExpired deletes each kind of old data in a transaction of its own.
func (w *sweepWorker) deleteExpired(ctx context.Context) error {
	now := w.Stage.Now()
	errs := []error{
		w.DB.InTx(ctx, func(tx *sql.Tx) error {
			return store.Retention{}.Runs(ctx, tx, string(hosting.RunEnded), now.Add(-runRetention))
		}),
		w.DB.InTx(ctx, func(tx *sql.Tx) error {
			return store.Retention{}.Audit(ctx, tx, now.Add(-auditRetention))
		}),
		w.DB.InTx(ctx, func(tx *sql.Tx) error {
			return store.Retention{}.Reports(ctx, tx, now.Add(-runRetention))
		}),
		w.DB.InTx(ctx, func(tx *sql.Tx) error {
			return store.NewCancels(w.DB).DeleteBefore(ctx, tx, now.Add(-runRetention))
		}),
		w.DB.InTx(ctx, func(tx *sql.Tx) error {
			return store.NewComments(w.DB).DeleteBefore(ctx, tx, now.Add(-runRetention))
		}),
		w.DB.InTx(ctx, func(tx *sql.Tx) error {
			return store.Retention{}.Subjects(ctx, tx, now.Add(-runRetention))
		}),
		store.NewPlanCache(w.DB).DeleteExpired(ctx, now),
		store.NewPosts(w.DB).DeleteBefore(ctx, now.Add(-runRetention), reconciling.Expires),
	}
	if w.Config.LogRetention > 0 {
		errs = append(errs, store.NewStepLogs(w.DB).DeleteBefore(ctx, now.Add(-w.Config.LogRetention)))
	}
	if w.Retention > 0 {
		errs = append(errs, w.deleteDeliveries(ctx, now.Add(-w.Retention)))
	}
	return errors.Join(errs...)
}

// deliveriesPerDelete keeps a transaction short, because new webhooks cannot be stored meanwhile.
const deliveriesPerDelete = 200

func (w *sweepWorker) deleteDeliveries(ctx context.Context, before time.Time) error {
	for {
		gone := 0
		err := w.DB.InTx(ctx, func(tx *sql.Tx) (err error) {
			gone, err = w.Deliveries.DeleteBefore(ctx, tx, before, deliveriesPerDelete)
			return err
		})
		if err != nil || gone < deliveriesPerDelete {
			return err
		}
	}
}

// repositories queues the sweep of each listed repository. It also requeues the jobs for unprocessed deliveries, in case
// those have used up their attempts.
func (w *sweepWorker) repositories(ctx context.Context, sweep SweepArgs) error {
	return w.DB.InTx(ctx, func(tx *sql.Tx) error {
		waited, err := w.Deliveries.WaitedFor(ctx, tx)
		if err != nil {
			return err
		}
		var args []river.JobArgs
		for _, repo := range waited {
			args = append(args, WaitingArgs{Instance: repo.Instance, RepoID: repo.ID})
		}
		for _, name := range w.Sites.Listed() {
			args = append(args, SweepRepoArgs{Name: name, Reload: sweep.Reload})
		}
		for _, a := range args {
			if _, err := w.client.InsertTx(ctx, tx, a, nil); err != nil {
				return err
			}
		}
		pending, err := w.Deliveries.Pending(ctx, 1)
		if err != nil || len(pending) == 0 {
			return err
		}
		_, err = w.Wake()(ctx, tx)
		return err
	})
}

// subjects requeues the unfinished reconciliations, in case their jobs have used up their attempts.
func (w *sweepWorker) subjects(ctx context.Context) error {
	subjects, err := w.Subjects.ToSettle(ctx)
	if err != nil {
		return err
	}
	for _, s := range subjects {
		if s.Settled >= s.Generation {
			continue
		}
		if err := w.DB.InTx(ctx, func(tx *sql.Tx) error { return w.Queue.queueReconcileTx(ctx, tx, s.Subject, s.Generation) }); err != nil {
			return err
		}
	}
	return nil
}
