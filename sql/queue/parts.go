package queue

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"

	"github.com/chant-bot/chant/sql/store"
)

const endedJobs = `SELECT wanted.id, CAST(j.metadata -> 'output' AS TEXT) FROM unnest($1::bigint[]) AS wanted (id)
LEFT JOIN river_job j ON j.id = wanted.id WHERE j.id IS NULL OR j.state IN ('completed', 'discarded', 'cancelled')`

// Ended returns the outputs, as JSON, of those jobs in a PostgreSQL database that will not run again.
// A job without an output, or one that has been deleted, has an empty one.
func Ended(ctx context.Context, d *store.DB, jobs []int64) (map[int64][]byte, error) {
	rows, err := d.Read.QueryContext(ctx, endedJobs, jobs)
	if err != nil {
		return nil, fmt.Errorf("reading the outputs of jobs: %w", err)
	}
	defer func() { _ = rows.Close() }() // rows.Err says what went wrong
	outputs := map[int64][]byte{}
	for rows.Next() {
		var id int64
		var output []byte
		if err := rows.Scan(&id, &output); err != nil {
			return nil, fmt.Errorf("reading the outputs of jobs: %w", err)
		}
		outputs[id] = output
	}
	return outputs, rows.Err()
}

// DeleteParts deletes the jobs of a kind whose argument "plan" is the ID of another job, unless they are running.
func DeleteParts(ctx context.Context, tx *sql.Tx, kind string, plan int64) error {
	_, err := tx.ExecContext(ctx, `DELETE FROM river_job WHERE kind = $1 AND args ->> 'plan' = $2 AND state <> 'running'`, kind, strconv.FormatInt(plan, 10))
	if err != nil {
		return fmt.Errorf("deleting the parts of job %d: %w", plan, err)
	}
	return nil
}
