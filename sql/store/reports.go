package store

import (
	"context"
	"fmt"
	"time"

	"github.com/chant-bot/chant/sql/db"
)

// Report is the last reported state of a run on another machine.
type Report struct {
	ID       int64 // set by the store
	Repo     string
	RunID    string // the ID that the run gave itself; unique in a repository
	Progress int64  // grows with each report of the run
	Body     []byte // JSON, encoded by the caller
	Received time.Time
	Updated  time.Time
}

// Reports stores the newest report of each run.
type Reports struct{ db *DB }

// NewReports returns the store of reports in d.
func NewReports(d *DB) Reports { return Reports{d} }

// Put stores a report, unless the run has one with the same or more Progress. It ignores the ID and the times.
func (s Reports) Put(ctx context.Context, on Conn, r Report, at time.Time) error {
	_, err := new(db.Queries).PutReport(ctx, on, db.PutReportParams{
		Repo: r.Repo, RunID: r.RunID, Progress: r.Progress, ReceivedAt: millis(at), Body: blob(r.Body),
	})
	if err != nil {
		return fmt.Errorf("storing the report of run %s: %w", r.RunID, err)
	}
	return nil
}

// Get returns one, or ErrNotFound.
func (s Reports) Get(ctx context.Context, id int64) (Report, error) {
	row, err := new(db.Queries).GetReport(ctx, s.db.Read, id)
	if err != nil {
		return Report{}, notFound(err, "reading report %d", id)
	}
	return reported(row), nil
}

// List returns the newest reports, newest first.
func (s Reports) List(ctx context.Context, limit int) ([]Report, error) {
	rows, err := new(db.Queries).ListReports(ctx, s.db.Read, clampLimit(limit))
	if err != nil {
		return nil, fmt.Errorf("listing reports: %w", err)
	}
	out := make([]Report, len(rows))
	for i, row := range rows {
		out[i] = reported(row)
	}
	return out, nil
}

func reported(row db.Report) Report {
	return Report{
		ID: row.ID, Repo: row.Repo, RunID: row.RunID, Progress: row.Progress, Body: row.Body,
		Received: fromMillis(row.ReceivedAt), Updated: fromMillis(row.UpdatedAt),
	}
}
