package jobs

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/pools"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/store"
)

// Pools maps environments to pools of workers. The zero value is one server that runs every job.
type Pools struct {
	pools.Layout

	// Of returns the pool of an environment. It is called only with a mapping.
	Of func(ctx context.Context, repoKey, env string) (string, error)
}

// pooled returns the kinds of job that run a repository's code, and so run in a pool. Each kind is also the name of its
// queue.
func pooled() []string { return []string{queuePlan, queuePart, queueRecord, queueApply, queueDrift} }

// PoolQueues lists the queues that each pool has, without the pool's name.
func PoolQueues() []string { return append(pooled(), queueReplan) }

// reconcileSlots is how many reconciliations run at once.
const reconcileSlots = 8

// queuesOf returns the queues that a process takes jobs from, with their sizes.
func queuesOf(db *store.DB, layout pools.Layout, workers int) map[string]river.QueueConfig {
	slots := slotsOf(workers)
	sizes := map[string]int{
		queuePlan: slots, queueReplan: slots / jobsPerWorker, queueRecord: slots, queueApply: slots, queueDrift: 1,
	}
	if db.Postgres != nil {
		sizes[queuePart] = max(1, workers)
	}
	all := map[string]river.QueueConfig{}
	for work, size := range sizes {
		for _, name := range layout.Queues(work) {
			all[name] = river.QueueConfig{MaxWorkers: size}
		}
	}
	if layout.Serves() {
		all[queueEvent] = river.QueueConfig{MaxWorkers: 1}
		all[queueDefault] = river.QueueConfig{MaxWorkers: reconcileSlots}
		all[queueNotify] = river.QueueConfig{MaxWorkers: 4}
		if db.Postgres != nil {
			all[queueCancelled] = river.QueueConfig{MaxWorkers: 1}
		}
	}
	return all
}

// queueOf returns the queue in which a job belongs. It depends on the operator's mapping now, not on where the job was stored.
func (q *Queue) queueOf(ctx context.Context, job *rivertype.JobRow) (string, error) {
	if !slices.Contains(pooled(), job.Kind) || job.Queue == queueCancelled {
		return job.Queue, nil
	}
	a := argsOf(job)
	work := job.Kind
	if a.Replaces != 0 {
		work = queueReplan
	}
	return q.queueIn(ctx, work, a.repoKey(), a.Env)
}

func (q *Queue) queueIn(ctx context.Context, work, repoKey, env string) (string, error) {
	if !q.pools.Mapped || env == "" {
		return work, nil
	}
	pool, err := q.pools.Of(ctx, repoKey, env)
	return q.pools.Queue(work, pool), err
}

// disagreeWait slows down a job that two processes with different mappings pass back and forth.
const disagreeWait = 2 * time.Second

// routingMiddleware lets a job run only from the queue of its pool, and moves any other job there.
type routingMiddleware struct {
	river.MiddlewareDefaults

	jobs *Jobs
}

// Work implements rivertype.WorkerMiddleware.
func (m *routingMiddleware) Work(ctx context.Context, job *rivertype.JobRow, do func(context.Context) error) error {
	name, err := m.jobs.Queue.queueOf(ctx, job)
	if err != nil {
		return err
	}
	if name == job.Queue {
		return do(ctx)
	}
	if err := queue.Requeue(ctx, m.jobs.DB, job.ID, name); err != nil {
		return err
	}
	if slices.Contains(PoolQueues(), job.Queue) {
		return river.JobSnooze(0)
	}
	return river.JobSnooze(disagreeWait)
}

// reroute moves the waiting jobs whose pool has changed, because their old queue may have no worker.
func (q *Queue) reroute(ctx context.Context) error {
	waiting := []rivertype.JobState{rivertype.JobStateAvailable, rivertype.JobStateRetryable, rivertype.JobStateScheduled}
	jobs, err := q.listJobs(ctx, river.NewJobListParams().Kinds(pooled()...).States(waiting...))
	for _, job := range jobs {
		name, moveErr := q.queueOf(ctx, job)
		if moveErr == nil && name != job.Queue {
			moveErr = queue.Requeue(ctx, q.db, job.ID, name)
		}
		err = errors.Join(err, moveErr)
	}
	return err
}

// ByEnv implements hosting.Queue.
func (q *Queue) ByEnv() bool { return q.pools.Mapped }

// QueuePlanIn implements hosting.Queue.
func (q *Queue) QueuePlanIn(ctx context.Context, repo engine.Repo, env string, r hosting.PlanRequest) error {
	return q.insert(ctx, PlanArgs{RepoKey: repo.Key(), Number: r.Number, Head: r.Head, BaseBranch: r.BaseBranch, Again: r.Again, Replaces: r.Replaces, Env: env})
}

// QueueRecordIn implements hosting.Queue.
func (q *Queue) QueueRecordIn(ctx context.Context, repo engine.Repo, env, branch, tip string) error {
	return q.insert(ctx, RecordArgs{RepoKey: repo.Key(), Branch: branch, Tip: tip, Env: env})
}

// divide replaces a plan job for all environments with one job for each. The next reconciliation queues those that are
// missing.
func (w *planWorker) divide(ctx context.Context, client *repository.Client, job *river.Job[PlanArgs]) error {
	a := job.Args
	var again []string
	var err error
	if a.Again {
		again, err = w.begunEnvs(ctx, client.Repo, a)
	}
	if err != nil {
		return err
	}
	return finish(ctx, w.DB, job, func(tx *sql.Tx) error {
		for _, env := range again {
			a.Env = env
			if _, err := w.client.InsertTx(ctx, tx, a, nil); err != nil {
				return err
			}
		}
		return w.Queue.raiseTx(ctx, tx, subjectOf(a.RepoKey, hosting.PullOf(a.Number)))
	})
}

// begunEnvs lists the environments in which a head has a plan, or a job that may be cancelled.
// It reads the jobs first, because one that ends meanwhile leaves a plan.
func (w *planWorker) begunEnvs(ctx context.Context, repo engine.Repo, head PlanArgs) (envs []string, _ error) {
	jobs, jobsErr := w.Queue.listJobs(ctx, river.NewJobListParams().Kinds(head.Kind()).States(unfinishedStates...))
	plans, err := w.Facts.Planned(ctx, repo, head.Number, head.Head, head.BaseBranch)
	for _, job := range jobs {
		if a := argsOf(job); a.Env != "" && a.repoKey() == head.RepoKey && a.Number == head.Number && a.Head == head.Head {
			envs = append(envs, a.Env)
		}
	}
	for _, plan := range plans {
		envs = append(envs, plan.Env)
	}
	return slices.Compact(slices.Sorted(slices.Values(envs))), errors.Join(jobsErr, err)
}

// divide replaces a record job for all environments. The next reconciliation queues one for each environment that
// needs it.
func (w *recordWorker) divide(ctx context.Context, client *repository.Client, job *river.Job[RecordArgs]) error {
	return finish(ctx, w.DB, job, func(tx *sql.Tx) error { return w.Queue.wakeTx(ctx, tx, client.Repo.Key(), job.Args.Branch) })
}
