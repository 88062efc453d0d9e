package store

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"time"

	"github.com/chant-bot/chant/sql/db"
)

// StepLog is the output of one step: its start, the head, and its end, the tail. What is between may be omitted. The head
// is read separately, by Get.
type StepLog struct {
	ID               int64
	Key              string // shared by the steps that one page shows
	RepoKey          string // empty in logs of earlier versions
	Subject, Title   string // describe the key and the step
	Started, Updated time.Time
	Done             bool
	HeadSize         int64 // bytes
	Omitted          int64 // bytes between head and tail
	Tail             string
}

// StepLogs stores step logs.
type StepLogs struct{ db *DB }

// NewStepLogs returns the store of step logs in d.
func NewStepLogs(d *DB) StepLogs { return StepLogs{d} }

// Save stores a log, as a new one if its ID is zero, and returns the ID. chunk is the
// part of the head that is not stored yet; HeadSize includes it.
func (StepLogs) Save(ctx context.Context, tx *sql.Tx, l StepLog, chunk string) (id int64, err error) {
	q := new(db.Queries)
	if id = l.ID; id == 0 {
		id, err = q.CreateStepLog(ctx, tx, db.CreateStepLogParams{LogKey: l.Key, RepoKey: l.RepoKey, Subject: l.Subject, Title: l.Title, StartedAt: millis(l.Started)})
	}
	if err == nil && chunk != "" {
		err = q.PutStepLogChunk(ctx, tx, db.PutStepLogChunkParams{StepID: id, Start: l.HeadSize - int64(len(chunk)), Body: chunk})
	}
	if err == nil {
		err = q.UpdateStepLog(ctx, tx, db.UpdateStepLogParams{
			ID: id, UpdatedAt: millis(l.Updated), Done: l.Done, HeadSize: l.HeadSize, Omitted: l.Omitted, Tail: l.Tail,
		})
	}
	if err != nil {
		return 0, fmt.Errorf("storing the log of %s: %w", l.Title, err)
	}
	return id, nil
}

// List returns the newest logs of a key, oldest first.
func (s StepLogs) List(ctx context.Context, key string, limit int) ([]StepLog, error) {
	rows, err := new(db.Queries).ListStepLogs(ctx, s.db.Read, db.ListStepLogsParams{LogKey: key, Limit: clampLimit(limit)})
	if err != nil {
		return nil, fmt.Errorf("listing logs: %w", err)
	}
	logs := make([]StepLog, len(rows))
	for i, row := range rows {
		logs[len(rows)-1-i] = stepLog(row)
	}
	return logs, nil
}

// Get returns a log and its head, or ErrNotFound.
func (s StepLogs) Get(ctx context.Context, key string, id int64) (log StepLog, head string, err error) {
	q := new(db.Queries)
	row, err := q.GetStepLog(ctx, s.db.Read, db.GetStepLogParams{LogKey: key, ID: id})
	var chunks []string
	if err == nil {
		chunks, err = q.StepLogChunks(ctx, s.db.Read, db.StepLogChunksParams{StepID: id, Start: row.HeadSize})
	}
	if err != nil {
		return StepLog{}, "", notFound(err, "reading log %d", id)
	}
	return stepLog(row), strings.Join(chunks, ""), nil
}

// DeleteBefore deletes the logs last written before t, in short transactions.
func (s StepLogs) DeleteBefore(ctx context.Context, t time.Time) error {
	q := new(db.Queries)
	for more := true; more; {
		err := s.db.InTx(ctx, func(tx *sql.Tx) error {
			ids, err := q.DeleteOldStepLogs(ctx, tx, db.DeleteOldStepLogsParams{UpdatedAt: millis(t), Limit: forgotten})
			for i := 0; err == nil && i < len(ids); i++ {
				err = q.DeleteStepLogChunks(ctx, tx, ids[i])
			}
			more = len(ids) == forgotten
			return err
		})
		if err != nil {
			return fmt.Errorf("deleting old logs: %w", err)
		}
	}
	return nil
}

func stepLog(row db.StepLog) StepLog {
	return StepLog{
		ID: row.ID, Key: row.LogKey, RepoKey: row.RepoKey, Subject: row.Subject, Title: row.Title, Started: fromMillis(row.StartedAt), Updated: fromMillis(row.UpdatedAt),
		Done: row.Done, HeadSize: row.HeadSize, Omitted: row.Omitted, Tail: row.Tail,
	}
}
