package store

import (
	"context"
	"fmt"
	"time"

	"github.com/chant-bot/chant/sql/db"
)

// CancelRequest asks the replica that runs a job, now or later, to interrupt it.
type CancelRequest struct {
	By         string // completes "cancelled by"
	Superseded bool   // the job's result is no longer needed
}

// Cancels stores cancel requests. A job is identified by its ID and creation time.
type Cancels struct{ db *DB }

// NewCancels returns the store of cancel requests in d.
func NewCancels(d *DB) Cancels { return Cancels{d} }

// Add stores a request, unless the job has one.
func (Cancels) Add(ctx context.Context, on Conn, job int64, created time.Time, r CancelRequest) error {
	err := new(db.Queries).AddCancelRequest(ctx, on, db.AddCancelRequestParams{
		JobID: job, JobCreatedAt: millis(created), RequestedBy: r.By, Superseded: r.Superseded,
	})
	if err != nil {
		return fmt.Errorf("cancelling job %d: %w", job, err)
	}
	return nil
}

// Get returns a job's request, or ErrNotFound.
func (s Cancels) Get(ctx context.Context, job int64, created time.Time) (CancelRequest, error) {
	row, err := new(db.Queries).GetCancelRequest(ctx, s.db.Read, db.GetCancelRequestParams{JobID: job, JobCreatedAt: millis(created)})
	if err != nil {
		return CancelRequest{}, notFound(err, "reading the cancel request of job %d", job)
	}
	return CancelRequest{By: row.RequestedBy, Superseded: row.Superseded}, nil
}

// DeleteBefore deletes the requests of jobs created before t.
func (Cancels) DeleteBefore(ctx context.Context, on Conn, t time.Time) error {
	if err := new(db.Queries).DeleteOldCancelRequests(ctx, on, millis(t)); err != nil {
		return fmt.Errorf("deleting old cancel requests: %w", err)
	}
	return nil
}
