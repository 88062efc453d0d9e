// Package queue configures the River job queue on chant's database: its driver, its polling, locks between replicas,
// and the recovery of jobs after a crash. The kinds of job and their workers are in package jobs.
package queue

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverdatabasesql"

	"github.com/chant-bot/chant/sql/store"
)

// A commit in this process wakes the queue at once, and PostgreSQL notifies it of other processes' commits. Polling
// finds the rest: postponed jobs and, with SQLite, jobs that a command has added. Each poll costs an idle server CPU
// time.
const (
	fetchCooldown  = 5 * time.Millisecond
	pollInterval   = time.Second
	sharedInterval = 500 * time.Millisecond
)

// Config is a queue configuration: the caller adds queues, workers and periodic
// jobs.
func Config(log *slog.Logger) *river.Config {
	return &river.Config{Logger: slog.New(warnings{log.Handler()}), FetchCooldown: fetchCooldown}
}

// warnings drops River's log lines below the level of a warning. The workers log what jobs do.
type warnings struct{ slog.Handler }

// Enabled implements slog.Handler.
func (w warnings) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn && w.Handler.Enabled(ctx, level)
}

// New returns a client of the queue in a replica's database. Insert jobs with InsertTx, in the transaction that stores
// their cause.
func New(r *Replica, config *river.Config) (*river.Client[*sql.Tx], error) {
	var client *river.Client[*sql.Tx]
	var err error
	config.ID = r.id
	if r.db.Postgres == nil {
		config.FetchPollInterval = pollInterval
		client, err = river.NewClient(newPollDriver(r.db, slices.Collect(maps.Keys(config.Queues))), config)
	} else {
		config.Middleware = append(config.Middleware, &attended{replica: r})
		config.FetchPollInterval = sharedInterval
		client, err = river.NewClient(riverdatabasesql.NewWithPgxListener(r.db.Write, r.db.Postgres), config)
	}
	if err != nil {
		return nil, fmt.Errorf("setting up the job queue: %w", err)
	}
	return client, nil
}

// Only one process uses an SQLite database, so a job that is marked as running at startup was interrupted. It runs
// again if it has attempts left. Otherwise it is discarded, so that a new job does not count as its duplicate. The
// values have the formats of River's SQLite driver.
const resumeJobs = `UPDATE river_job SET
	state = CASE WHEN attempt < max_attempts THEN 'available' ELSE 'discarded' END,
	scheduled_at = datetime('now', 'subsec'),
	finalized_at = CASE WHEN attempt < max_attempts THEN NULL ELSE datetime('now', 'subsec') END
WHERE state = 'running'`

// resume requeues the jobs that a killed process left running in an SQLite database, and frees its leadership. River
// itself would wait an hour. It returns the number of jobs.
func resume(ctx context.Context, d *store.DB, id string) (int64, error) {
	var jobs int64
	err := d.InTx(ctx, func(tx *sql.Tx) error {
		if _, err := tx.ExecContext(ctx, countCrash, id, Suspect); err != nil {
			return err
		}
		done, err := tx.ExecContext(ctx, resumeJobs)
		if err != nil {
			return err
		}
		if jobs, err = done.RowsAffected(); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `DELETE FROM river_leader; DELETE FROM replicas`); err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, `INSERT INTO replicas (id, seen_at) VALUES ($1, 0)`, id)
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("resuming jobs of an earlier process: %w", err)
	}
	return jobs, nil
}

// Finds a waiting job of one kind. In PostgreSQL it locks the job, so that it cannot start before this transaction
// commits, and skips one that is just starting.
const (
	waiting       = `SELECT 1 FROM river_job WHERE state = 'available' AND queue = $1 AND kind = $2 LIMIT 1`
	waitingShared = waiting + ` FOR SHARE SKIP LOCKED`
)

// Wake returns a function that queues a job within a transaction, unless an equal one has yet to start, and so will
// see what the transaction commits. River's unique jobs would not do, because they also count one that has started.
func Wake(d *store.DB, client *river.Client[*sql.Tx], name string, args river.JobArgs) store.Wake {
	job := []river.InsertManyParams{{Args: args, InsertOpts: &river.InsertOpts{Queue: name}}}
	query := waiting
	if d.Postgres != nil {
		query = waitingShared
	}
	return func(ctx context.Context, tx *sql.Tx) (queued bool, err error) {
		var one int
		err = tx.QueryRowContext(ctx, query, name, args.Kind()).Scan(&one)
		if errors.Is(err, sql.ErrNoRows) {
			queued = true
			_, err = client.InsertManyFastTx(ctx, tx, job)
		}
		if err != nil {
			return false, fmt.Errorf("waking %s: %w", args.Kind(), err)
		}
		return queued, nil
	}
}

// Depth is the number of unfinished jobs of one kind and state.
type Depth struct {
	Kind, State string
	Jobs        int64
}

// The cast is for PostgreSQL, where a state is an enum.
const depths = `SELECT kind, CAST(state AS TEXT), count(*) FROM river_job
WHERE state IN ('available', 'pending', 'retryable', 'running', 'scheduled')
GROUP BY kind, state ORDER BY kind, state`

// Depths counts what is in the queue of a database, by kind and state.
func Depths(ctx context.Context, d *store.DB) ([]Depth, error) {
	rows, err := d.Read.QueryContext(ctx, depths)
	if err != nil {
		return nil, fmt.Errorf("counting jobs: %w", err)
	}
	defer func() { _ = rows.Close() }() // rows.Err says what went wrong
	var out []Depth
	for rows.Next() {
		var depth Depth
		if err := rows.Scan(&depth.Kind, &depth.State, &depth.Jobs); err != nil {
			return nil, fmt.Errorf("counting jobs: %w", err)
		}
		out = append(out, depth)
	}
	return out, rows.Err()
}
