package queue

import (
	"context"
	"database/sql"
	"fmt"

	"github.com/chant-bot/chant/sql/store"
)

// WorkFor names the pool whose jobs this process runs, or "" for none. Call it before Start.
func (r *Replica) WorkFor(pool string) { r.pool = pool }

const (
	allWorkers  = `SELECT pool, count(*) FROM replicas r WHERE pool <> ''`
	liveWorkers = allWorkers + ` AND ` + living
)

// Workers counts the live processes of each pool.
func Workers(ctx context.Context, d *store.DB) (map[string]int, error) {
	var rows *sql.Rows
	var err error
	if d.Postgres == nil {
		rows, err = d.Read.QueryContext(ctx, allWorkers+` GROUP BY pool`)
	} else {
		rows, err = d.Read.QueryContext(ctx, liveWorkers+` GROUP BY pool`, deadAfter.Milliseconds())
	}
	if err != nil {
		return nil, fmt.Errorf("counting workers: %w", err)
	}
	defer func() { _ = rows.Close() }() // rows.Err says what went wrong
	workers := map[string]int{}
	for rows.Next() {
		var pool string
		var n int
		if err := rows.Scan(&pool, &n); err != nil {
			return nil, fmt.Errorf("counting workers: %w", err)
		}
		workers[pool] = n
	}
	return workers, rows.Err()
}

// Load is the number of unfinished jobs in one queue.
type Load struct{ Waiting, Running int64 }

const loads = `SELECT queue, count(*), count(*) FILTER (WHERE state = 'running') FROM river_job
WHERE state IN ('available', 'pending', 'retryable', 'running', 'scheduled') GROUP BY queue`

// Loads returns the load of each queue that has one.
func Loads(ctx context.Context, d *store.DB) (map[string]Load, error) {
	rows, err := d.Read.QueryContext(ctx, loads)
	if err != nil {
		return nil, fmt.Errorf("counting jobs: %w", err)
	}
	defer func() { _ = rows.Close() }() // rows.Err says what went wrong
	all := map[string]Load{}
	for rows.Next() {
		var name string
		var jobs, running int64
		if err := rows.Scan(&name, &jobs, &running); err != nil {
			return nil, fmt.Errorf("counting jobs: %w", err)
		}
		all[name] = Load{Waiting: jobs - running, Running: running}
	}
	return all, rows.Err()
}

// Requeue puts a job in another queue. It keeps its ID and its age, which cancel requests refer to.
func Requeue(ctx context.Context, d *store.DB, job int64, name string) error {
	return d.InTx(ctx, func(tx *sql.Tx) error {
		if _, err := tx.ExecContext(ctx, `UPDATE river_job SET queue = $1 WHERE id = $2`, name, job); err != nil {
			return fmt.Errorf("moving job %d to the queue %s: %w", job, name, err)
		}
		return nil
	})
}
