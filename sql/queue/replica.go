package queue

import (
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/sql/store"
)

// A replica writes a heartbeat every beatEvery. After deadAfter without one, by the database's clock, other replicas
// take over its jobs and locks. So it cancels its own work earlier, after silentAfter, which leaves that work time to
// stop.
const (
	beatEvery   = 3 * time.Second
	beatTime    = 5 * time.Second // the timeout of one heartbeat
	silentAfter = 15 * time.Second
	deadAfter   = 30 * time.Second
	// forgottenAfter is how long a dead replica is still listed.
	forgottenAfter = time.Hour
	// endedAfter is how long River may take to store that a job has ended. If the database is unreachable, it gives up
	// sooner, and the job runs again.
	endedAfter = time.Minute
)

// ErrSilent cancels the jobs of a process that has missed so many heartbeats that others may take them over.
var ErrSilent = errors.New("the database was unreachable for so long that other replicas may have taken over this work")

// Replica is this process, among those that share a PostgreSQL database. With SQLite it is the only one, and its locks
// are in memory.
type Replica struct {
	db      *store.DB
	log     *slog.Logger
	id      string
	pool    string
	lasting []string

	mu     sync.Mutex
	held   map[string]bool // locks, by name
	owed   map[string]bool // locks released here, but perhaps still held in the database
	jobs   map[int64]time.Time
	silent chan struct{} // closed when other replicas may consider this one dead

	stop    context.CancelFunc
	stopped chan struct{}
}

// NewReplica returns this process's Replica. Jobs of the lasting kinds keep running when heartbeats fail, because
// something other than the database keeps them from running twice.
func NewReplica(d *store.DB, log *slog.Logger, lasting ...string) (*Replica, error) {
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("naming this process: %w", err)
	}
	var own [6]byte
	if _, err := rand.Read(own[:]); err != nil {
		return nil, fmt.Errorf("naming this process: %w", err)
	}
	r := &Replica{
		db: d, log: log, lasting: lasting, pool: "default", id: fmt.Sprintf("%.60s:%d:%s", host, os.Getpid(), hex.EncodeToString(own[:])),
		held: map[string]bool{}, owed: map[string]bool{}, jobs: map[int64]time.Time{},
		silent: make(chan struct{}), stop: func() {}, stopped: make(chan struct{}),
	}
	return r, nil
}

// Start requeues the jobs of dead processes, returns their number, and starts the heartbeat. Call it once, before the
// queue's client starts.
func (r *Replica) Start(ctx context.Context) (int64, error) {
	if r.db.Postgres == nil {
		close(r.stopped)
		return resume(ctx, r.db, r.id)
	}
	said := time.Now()
	if err := r.say(ctx); err != nil {
		return 0, err
	}
	resumed, err := r.takeOver(ctx)
	if err != nil {
		return 0, fmt.Errorf("taking over from dead replicas: %w", err)
	}
	ctx, r.stop = context.WithCancel(context.WithoutCancel(ctx))
	go r.run(ctx, said)
	return resumed, nil
}

// Stop signs this process off. Call it once, after the queue's client has stopped.
func (r *Replica) Stop(ctx context.Context) error {
	r.stop()
	<-r.stopped
	return r.db.InTx(ctx, func(tx *sql.Tx) error {
		for _, leave := range []string{`DELETE FROM job_locks WHERE replica_id = $1`, `DELETE FROM replicas WHERE id = $1`} {
			if _, err := tx.ExecContext(ctx, leave, r.id); err != nil {
				return fmt.Errorf("leaving the database: %w", err)
			}
		}
		return nil
	})
}

// run sends heartbeats until ctx ends. said is when the last successful one began, so that this process notices a gap
// before the others do.
func (r *Replica) run(ctx context.Context, said time.Time) {
	defer close(r.stopped)
	again := time.NewTicker(beatEvery)
	defer again.Stop()
	for {
		select {
		case <-again.C:
		case <-ctx.Done():
			return
		}
		said = r.beat(ctx, said)
	}
}

// beat sends a heartbeat, and returns the time of the last successful one. After too long a gap, as when the process
// was suspended, it first cancels the running jobs.
func (r *Replica) beat(ctx context.Context, said time.Time) time.Time {
	now := time.Now()
	if now.Sub(said) > silentAfter {
		r.silence()
	}
	err := r.once(ctx)
	if err == nil {
		return now
	}
	if ctx.Err() == nil {
		r.log.Warn("the database is not responding", "error", err, "silent", time.Since(said).Round(time.Second))
	}
	if time.Since(said) > silentAfter {
		r.silence()
	}
	return said
}

// once tries to send one heartbeat.
func (r *Replica) once(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, beatTime)
	defer cancel()
	if err := r.say(ctx); err != nil {
		return err
	}
	resumed, err := r.takeOver(ctx)
	if resumed > 0 {
		r.log.Info("took over jobs of a dead replica", "jobs", resumed)
	}
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) { // other replicas try too, and so does the next heartbeat
		r.log.Warn("taking over from dead replicas", "error", err)
	}
	r.pay(ctx)
	return nil
}

// now is the database's clock in Unix milliseconds.
const now = `(extract(epoch FROM clock_timestamp()) * 1000)::bigint`

const (
	sayAlive = `INSERT INTO replicas (id, pool, seen_at) VALUES ($1, $2, ` + now + `)
		ON CONFLICT (id) DO UPDATE SET seen_at = excluded.seen_at`
	// living is the SQL condition that replica r has a recent heartbeat. Its argument is deadAfter.
	living = `r.seen_at > ` + now + ` - $1`
)

// say writes a heartbeat, and lets jobs run again if they were cancelled for lack of one.
func (r *Replica) say(ctx context.Context) error {
	if _, err := r.db.Write.ExecContext(ctx, sayAlive, r.id, r.pool); err != nil {
		return fmt.Errorf("writing this replica's heartbeat: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if isClosed(r.silent) {
		r.silent = make(chan struct{})
	}
	return nil
}

// silence cancels the jobs of this process.
func (r *Replica) silence() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !isClosed(r.silent) {
		close(r.silent)
	}
}

func isClosed(c chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// These statements free what dead replicas held. They also requeue the jobs of this process that have ended, but whose
// end could not be stored.
const (
	dropLocks = `DELETE FROM job_locks l
		WHERE NOT EXISTS (SELECT 1 FROM replicas r WHERE r.id = l.replica_id AND ` + living + `)`
	takeJobs = `UPDATE river_job SET
			state = (CASE WHEN attempt < max_attempts THEN 'available' ELSE 'discarded' END)::river_job_state,
			scheduled_at = now(),
			finalized_at = CASE WHEN attempt < max_attempts THEN NULL ELSE now() END
		WHERE state = 'running' AND (
			NOT EXISTS (SELECT 1 FROM replicas r WHERE r.id = attempted_by[cardinality(attempted_by)] AND ` + living + `)
			OR attempted_by[cardinality(attempted_by)] = $2 AND id <> ALL ($3::bigint[])
				AND attempted_at < now() - $4 * interval '1 millisecond')`
	dropReplicas = `DELETE FROM replicas r WHERE NOT (` + living + `)`
)

// takingOver is the advisory lock under which one replica at a time takes over.
const takingOver = 7_310_579_234

// takeOver frees the jobs and locks of dead replicas.
func (r *Replica) takeOver(ctx context.Context) (jobs int64, err error) {
	err = r.db.InLazyTx(ctx, func(tx *sql.Tx) error {
		var mine bool
		if err := tx.QueryRowContext(ctx, `SELECT pg_try_advisory_xact_lock($1)`, int64(takingOver)).Scan(&mine); err != nil || !mine {
			return err
		}
		dead := deadAfter.Milliseconds()
		if _, err := tx.ExecContext(ctx, dropLocks, dead); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, countSharedCrash, dead, Suspect); err != nil {
			return err
		}
		done, err := tx.ExecContext(ctx, takeJobs, dead, r.id, r.working(), endedAfter.Milliseconds())
		if err != nil {
			return err
		}
		if jobs, err = done.RowsAffected(); err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, dropReplicas, forgottenAfter.Milliseconds())
		return err
	})
	return jobs, err
}

// working returns the jobs that run in this process, or whose end River may still be storing.
func (r *Replica) working() []int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	ids := []int64{}
	for id, ended := range r.jobs {
		if !ended.IsZero() && time.Since(ended) > endedAfter {
			delete(r.jobs, id)
			continue
		}
		ids = append(ids, id)
	}
	return ids
}

// attended tracks the jobs that run in this process, and cancels them when other replicas may take them over.
type attended struct {
	river.MiddlewareDefaults
	replica *Replica
}

// Work implements rivertype.WorkerMiddleware.
func (a *attended) Work(ctx context.Context, job *rivertype.JobRow, do func(context.Context) error) error {
	r := a.replica
	r.mu.Lock()
	silent := r.silent
	r.jobs[job.ID] = time.Time{}
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.jobs[job.ID] = time.Now()
	}()
	if slices.Contains(r.lasting, job.Kind) {
		return do(ctx)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		select {
		case <-silent:
			cancel(ErrSilent)
		case <-ctx.Done():
		}
	}()
	err := do(ctx)
	if err != nil && isClosed(silent) {
		return errors.Join(err, ErrSilent)
	}
	return err
}
