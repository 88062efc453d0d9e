package jobs

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/store"
)

// queueCancelled has the plans that were cancelled while their pool had no worker.
const queueCancelled = "cancelled"

// strandedPoll is how soon a pull request shows that its pool has lost its last worker, or has one again.
const strandedPoll = 2 * time.Second

// Stranded implements hosting.Queue.
func (q *Queue) Stranded(ctx context.Context, repo engine.Repo) (stranded []hosting.Stranded, _ error) {
	jobs, err := q.strandedJobs(ctx)
	for _, job := range jobs {
		if a := argsOf(job); a.repoKey() == repo.Key() {
			_, pool := q.pools.Split(job.Queue)
			stranded = append(stranded, hosting.Stranded{Pool: pool, Kind: job.Kind, Branch: a.Branch, Env: a.Env, Project: a.Project, Number: a.Number, Head: a.Head})
		}
	}
	return stranded, err
}

// IdlePools implements hosting.Queue.
func (q *Queue) IdlePools(ctx context.Context, repo engine.Repo, envs []string) (map[string]string, error) {
	idle := map[string]string{}
	if !q.hasRemotePools() {
		return idle, nil
	}
	workers, err := queue.Workers(ctx, q.db)
	if err != nil {
		return nil, err
	}
	for _, env := range envs {
		name, err := q.queueIn(ctx, queueApply, repo.Key(), env)
		if err != nil {
			return nil, err
		}
		if _, pool := q.pools.Split(name); workers[pool] == 0 {
			idle[env] = pool
		}
	}
	return idle, nil
}

// hasRemotePools reports whether some jobs need another process, which may not be running.
func (q *Queue) hasRemotePools() bool { return q.pools.Mapped || q.pools.Works() == "" }

// strandedJobs lists the jobs that a pull request can wait for, in the pools without a worker.
func (q *Queue) strandedJobs(ctx context.Context) ([]*rivertype.JobRow, error) {
	if !q.hasRemotePools() {
		return nil, nil
	}
	workers, err := queue.Workers(ctx, q.db)
	var queues []string
	for _, pool := range q.pools.Names {
		if workers[pool] > 0 {
			continue
		}
		for _, work := range []string{queuePlan, queueReplan, queueRecord, queueApply} {
			queues = append(queues, q.pools.Queue(work, pool))
		}
	}
	if err != nil || len(queues) == 0 {
		return nil, err
	}
	return q.listJobs(ctx, river.NewJobListParams().Queues(queues...).States(unfinishedStates...))
}

// watchPools reconciles the pull requests of each job that loses or gets a worker, until stop is called.
func (r *Runner) watchPools(ctx context.Context) (stop func()) {
	if j := r.current.Load(); !j.Queue.hasRemotePools() || !j.Pools.Serves() {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		tick := time.NewTicker(strandedPoll)
		defer tick.Stop()
		for shown := map[int64]commonArgs{}; ; {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if now, err := r.current.Load().Queue.showStranded(ctx, shown); err == nil {
				shown = now
			} else if ctx.Err() == nil {
				r.log.WarnContext(ctx, "cannot check which pools have workers", "error", err)
			}
		}
	})
	return func() { cancel(); running.Wait() }
}

func (q *Queue) showStranded(ctx context.Context, before map[int64]commonArgs) (map[int64]commonArgs, error) {
	jobs, err := q.strandedJobs(ctx)
	if err != nil {
		return nil, err
	}
	now := map[int64]commonArgs{}
	changed := maps.Clone(before)
	for _, job := range jobs {
		if moved, err := q.endCancelled(ctx, job); err != nil {
			return nil, err
		} else if moved {
			continue
		}
		now[job.ID] = argsOf(job)
		if _, known := before[job.ID]; known {
			delete(changed, job.ID)
			continue
		}
		changed[job.ID] = now[job.ID]
		q.log.WarnContext(ctx, "a job waits for a pool that has no worker", "queue", job.Queue, "job", job.ID)
	}
	for _, a := range changed {
		err = errors.Join(err, q.wakeSubjectOf(ctx, a))
	}
	return now, err
}

// endCancelled moves a cancelled plan from a pool without workers to a server, which stores the cancellation without running
// any code.
func (q *Queue) endCancelled(ctx context.Context, job *rivertype.JobRow) (moved bool, _ error) {
	if job.Kind != queuePlan || job.State == rivertype.JobStateRunning {
		return false, nil
	}
	_, err := store.NewCancels(q.db).Get(ctx, job.ID, job.CreatedAt)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	if err == nil {
		err = queue.Requeue(ctx, q.db, job.ID, queueCancelled)
	}
	return err == nil, err
}
