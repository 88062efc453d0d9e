package queue

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/chant-bot/chant/sql/store"
)

// Selects the unfinished jobs of an SQLite database.
const unendedJobs = `SELECT kind, queue, json(args), priority, max_attempts, unique_key, unique_states,
	id, CAST(round(unixepoch(created_at, 'subsec') * 1000) AS INTEGER) FROM river_job
	WHERE state IN ('available', 'pending', 'retryable', 'running', 'scheduled') ORDER BY id`

// Inserts such a job into PostgreSQL, due now. It keeps its unique key, and its ID and creation time, which cancel
// requests refer to.
const insertJob = `INSERT INTO river_job (kind, queue, args, priority, max_attempts, unique_key, unique_states, state, id, created_at)
	VALUES ($1, $2, $3, $4, $5, $6, $7::int::bit(8), 'available', $8, $9)`

// Move returns the step of store.Move that copies the unfinished jobs of an SQLite database.
func Move(from *store.DB) func(context.Context, pgx.Tx) (store.Table, error) {
	return func(ctx context.Context, target pgx.Tx) (store.Table, error) {
		jobs := store.Table{Name: "jobs"}
		rows, err := from.Read.QueryContext(ctx, unendedJobs)
		if err != nil {
			return jobs, fmt.Errorf("reading the jobs: %w", err)
		}
		defer func() { _ = rows.Close() }() // rows.Err has its error
		for ; rows.Next(); jobs.Rows++ {
			var kind, name, args string
			var priority, attempts int
			var id, created int64
			var key []byte
			var states *int
			if err := rows.Scan(&kind, &name, &args, &priority, &attempts, &key, &states, &id, &created); err != nil {
				return jobs, fmt.Errorf("reading a job: %w", err)
			}
			if _, err := target.Exec(ctx, insertJob, kind, name, args, priority, attempts, key, states, id, time.UnixMilli(created)); err != nil {
				return jobs, fmt.Errorf("moving a job of kind %s: %w", kind, err)
			}
		}
		if err := rows.Err(); err != nil {
			return jobs, fmt.Errorf("reading the jobs: %w", err)
		}
		if _, err := target.Exec(ctx, `SELECT setval(pg_get_serial_sequence('river_job', 'id'), max(id)) FROM river_job`); err != nil {
			return jobs, fmt.Errorf("numbering the jobs: %w", err)
		}
		return jobs, nil
	}
}
