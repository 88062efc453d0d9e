package queue

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"time"

	"github.com/riverqueue/river/rivertype"
)

// Suspect is the number of crashes after which a job is suspected of causing them. From then on, a crash counts only
// while the job is OnTrial.
const Suspect = 2

// Crashes is what a job's metadata says about the processes that died while it ran.
type Crashes struct {
	Count int `json:"crashes"`
	// OnTrial reports that a job suspected of crashes is doing its work, and not just waiting for its turn.
	OnTrial bool `json:"onTrial"`
	// AsideAt is the Count at which the job was last postponed for crashing. Until is when it may run again, in Unix
	// seconds.
	AsideAt int   `json:"asideAt"`
	Until   int64 `json:"asideUntil"`
}

// CrashesOf reads a job's metadata.
func CrashesOf(job *rivertype.JobRow) Crashes {
	var c Crashes
	_ = json.Unmarshal(job.Metadata, &c) // a job without metadata has no crashes
	return c
}

// A process has a row in replicas until it stops cleanly, so the row of a dead one means a crash.
// Each statement runs before the jobs are taken over.
const (
	countable = `state = 'running' AND (coalesce(CAST(metadata ->> 'crashes' AS INTEGER), 0) < $2 OR CAST(metadata ->> 'onTrial' AS TEXT) IN ('true', '1'))`
	nextCount = `coalesce(CAST(metadata ->> 'crashes' AS INTEGER), 0) + 1`

	countCrash = `UPDATE river_job SET metadata = jsonb_patch(metadata, json_object('crashes', ` + nextCount + `, 'onTrial', json('false')))
		WHERE EXISTS (SELECT 1 FROM replicas WHERE id <> $1) AND ` + countable
	countSharedCrash = `UPDATE river_job SET metadata = metadata || jsonb_build_object('crashes', ` + nextCount + `, 'onTrial', false)
		WHERE EXISTS (SELECT 1 FROM replicas r WHERE r.id = attempted_by[cardinality(attempted_by)] AND NOT (` + living + `)) AND ` + countable
)

// SaveCrashes replaces what CrashesOf returns for a job.
func (r *Replica) SaveCrashes(ctx context.Context, job int64, c Crashes) error {
	query := `UPDATE river_job SET metadata = jsonb_patch(metadata, $1) WHERE id = $2`
	if r.db.Postgres != nil {
		query = `UPDATE river_job SET metadata = metadata || $1::jsonb WHERE id = $2`
	}
	patch, err := json.Marshal(c)
	if err == nil {
		err = r.db.InTx(ctx, func(tx *sql.Tx) error {
			_, err := tx.ExecContext(ctx, query, string(patch), job)
			return err
		})
	}
	if err != nil {
		return fmt.Errorf("storing the crashes of job %d: %w", job, err)
	}
	return nil
}

// Left returns how much longer a job is postponed. It is not positive if the job may run.
func (c Crashes) Left(now time.Time) time.Duration { return time.Unix(c.Until, 0).Sub(now) }
