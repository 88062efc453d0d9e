package jobs

import (
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/engine/pools"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/store"
)

// Runner takes jobs from the queue for as long as the process lives, and gives each to the current Jobs.
// It has what jobs must share across a reload.
type Runner struct {
	db      *store.DB
	log     *slog.Logger
	client  *river.Client[*sql.Tx]
	replica *queue.Replica

	current atomic.Pointer[Jobs] // nil before Use
	paused  atomic.Bool

	recorder   *steplog.Recorder
	textPlans  *steplog.TextPlans
	running    atomic.Int64 // plan and apply jobs
	applies    applyJobs
	applyTable applyTable
	stopLogs   func()
	stopWatch  func()
}

// NewRunner registers the workers. Nothing runs before Use and Start.
func NewRunner(db *store.DB, log *slog.Logger, layout pools.Layout, workers int) (*Runner, error) {
	// An apply is guarded by its lease, so it must keep running even if this replica loses the database.
	replica, err := queue.NewReplica(db, log, ApplyArgs{}.Kind())
	if err != nil {
		return nil, err
	}
	replica.WorkFor(layout.Works())
	r := &Runner{db: db, log: log, replica: replica, recorder: steplog.NewRecorder(db, 0)}
	config := queue.Config(log)
	config.Middleware = []rivertype.Middleware{&settingsMiddleware{runner: r}}
	config.Workers = r.workers()
	config.RetryPolicy = retryPolicy{}
	config.Queues = queuesOf(db, layout, workers)
	r.client, err = queue.New(replica, config)
	return r, err
}

// Use gives all jobs that start from now on to j. Running ones keep theirs.
func (r *Runner) Use(j *Jobs) {
	r.recorder.SetLimit(j.Config.LogBytes)
	last := r.current.Swap(j)
	r.paused.Store(false)
	sweep := func() (river.JobArgs, *river.InsertOpts) { return SweepArgs{}, nil }
	periodic := r.client.PeriodicJobs()
	periodic.Clear()
	periodic.Add(river.NewPeriodicJob(river.PeriodicInterval(j.Config.Sweep), sweep, &river.PeriodicJobOpts{RunOnStart: last == nil}))
}

// Pause lets no job start before the next Use.
func (r *Runner) Pause() { r.paused.Store(true) }

// Start requeues the jobs of killed processes, removes their files, and starts the workers.
func (r *Runner) Start(ctx context.Context) error {
	resumed, err := r.replica.Start(ctx)
	if err != nil {
		return err
	}
	if resumed > 0 {
		r.log.Info("resuming jobs of an earlier process", "jobs", resumed)
	}
	j := r.current.Load()
	if err := j.dropLeftovers(ctx); err != nil {
		return err
	}
	if j.Queue.hasRemotePools() && j.Pools.Serves() { // only River's leader sweeps when it starts, and that may be a worker
		if err := j.Queue.insert(ctx, SweepArgs{}); err != nil {
			return err
		}
	}
	r.stopLogs = r.startLogs(ctx)
	r.stopWatch = r.watchPools(ctx)
	return r.client.Start(ctx)
}

// Stop lets running jobs end, and cancels those that have not when ctx is done. Call it only after Start.
func (r *Runner) Stop(ctx context.Context) error {
	defer r.stopLogs()
	defer r.current.Load().checkouts.closeAll()
	r.stopWatch()
	err := r.client.Stop(ctx)
	hard, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	if err != nil {
		err = r.client.StopAndCancel(hard)
	}
	// This has its own timeout, because a replica that does not remove its row counts as crashed.
	leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	return errors.Join(err, r.replica.Stop(leaving))
}

// Wake returns the function that queues the job for webhook deliveries, in the transaction that stores them.
func (r *Runner) Wake() store.Wake { return queue.Wake(r.db, r.client, queueEvent, EventArgs{}) }

func (r *Runner) workers() *river.Workers {
	all := river.NewWorkers()
	register(r, all, func(j *Jobs) river.Worker[EventArgs] { return &eventWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[ReconcileArgs] { return &reconcileWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[PlanArgs] { return &planWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[partArgs] { return &partWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[RecordArgs] { return &recordWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[TickArgs] { return &tickWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[ApplyArgs] { return &applyWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[CommandArgs] { return &commandWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[SweepArgs] { return &sweepWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[SweepRepoArgs] { return &sweepRepoWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[UnreadArgs] { return &unreadWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[rerunArgs] { return &rerunWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[reviewsArgs] { return &reviewsWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[WaitingArgs] { return &waitingWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[driftArgs] { return &driftWorker{Jobs: j} })
	register(r, all, func(j *Jobs) river.Worker[notifyArgs] { return &notifyWorker{Jobs: j} })
	return all
}

func register[A river.JobArgs](r *Runner, all *river.Workers, of func(*Jobs) river.Worker[A]) {
	river.AddWorker(all, &dispatcher[A]{runner: r, of: of})
}

// jobsKey holds the Jobs of a running job in its context.
type jobsKey struct{}

// settingsMiddleware chooses the Jobs of a job once, so that a reload cannot give its middleware and its worker different
// settings.
type settingsMiddleware struct {
	river.MiddlewareDefaults

	runner *Runner
}

// Work implements rivertype.WorkerMiddleware.
func (m *settingsMiddleware) Work(ctx context.Context, job *rivertype.JobRow, do func(context.Context) error) error {
	if m.runner.paused.Load() {
		return river.JobSnooze(handoverWait)
	}
	j := m.runner.current.Load()
	chain := []rivertype.WorkerMiddleware{&routingMiddleware{jobs: j}, &logMiddleware{jobs: j}, &troubleMiddleware{jobs: j}, &crashGuard{Jobs: j}, &shareMiddleware{}}
	for _, outer := range slices.Backward(chain) {
		inner := do
		do = func(ctx context.Context) error { return outer.Work(ctx, job, inner) }
	}
	return do(context.WithValue(ctx, jobsKey{}, j))
}

// dispatcher is the worker that River knows for one kind of job.
type dispatcher[A river.JobArgs] struct {
	river.WorkerDefaults[A]

	runner *Runner
	of     func(*Jobs) river.Worker[A]
}

// Timeout implements river.Worker.
func (d *dispatcher[A]) Timeout(job *river.Job[A]) time.Duration {
	return d.of(d.runner.current.Load()).Timeout(job)
}

// NextRetry implements river.Worker.
func (d *dispatcher[A]) NextRetry(job *river.Job[A]) time.Time {
	return d.of(d.runner.current.Load()).NextRetry(job)
}

// Work implements river.Worker.
func (d *dispatcher[A]) Work(ctx context.Context, job *river.Job[A]) error {
	j, _ := ctx.Value(jobsKey{}).(*Jobs)
	return d.of(j).Work(ctx, job)
}
