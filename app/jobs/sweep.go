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

// sweepWorker catches what a lost delivery would have said.
type sweepWorker struct {
	river.WorkerDefaults[SweepArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*sweepWorker) Timeout(*river.Job[SweepArgs]) time.Duration { return settleTimeout }

// Work queues unfinished settles and starts the sweep of every
// repository served, each a job of its own: one that cannot be read holds up
// none of the others.
func (w *sweepWorker) Work(ctx context.Context, job *river.Job[SweepArgs]) error {
	return errors.Join(w.repositories(ctx, job.Args), w.subjects(ctx), w.Queue.reroute(ctx), w.matches(ctx, job.Args), w.Sites.Maintain(ctx), w.forget(ctx))
}

// How long is kept what nobody decides by any more. Plans and runs are pages that
// notes and statuses link to; what was approved and applied stands on the ledger
// for good. Refusals stand nowhere but in the audit trail, and its rows are small.
const (
	runRetention   = 90 * 24 * time.Hour
	auditRetention = 2 * 365 * 24 * time.Hour
)

// forget lets go of what is old, each kind in a transaction of its own.
func (w *sweepWorker) forget(ctx context.Context) error {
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
		errs = append(errs, w.forgetDeliveries(ctx, now.Add(-w.Retention)))
	}
	return errors.Join(errs...)
}

// forgottenDeliveries go in one transaction: others wait to be stored meanwhile.
const forgottenDeliveries = 200

func (w *sweepWorker) forgetDeliveries(ctx context.Context, before time.Time) error {
	for {
		gone := 0
		err := w.DB.InTx(ctx, func(tx *sql.Tx) (err error) {
			gone, err = w.Deliveries.DeleteBefore(ctx, tx, before, forgottenDeliveries)
			return err
		})
		if err != nil || gone < forgottenDeliveries {
			return err
		}
	}
}

// repositories starts the sweep of each, and what the queue gave up of the
// deliveries that wait for one, or that nothing was done about.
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

// subjects queues the settles that were raised and never ended, in case the queue gave one up.
func (w *sweepWorker) subjects(ctx context.Context) error {
	subjects, err := w.Subjects.ToSettle(ctx)
	if err != nil {
		return err
	}
	for _, s := range subjects {
		if s.Settled >= s.Generation {
			continue
		}
		if err := w.DB.InTx(ctx, func(tx *sql.Tx) error { return w.Queue.settleTx(ctx, tx, s.Subject, s.Generation) }); err != nil {
			return err
		}
	}
	return nil
}
