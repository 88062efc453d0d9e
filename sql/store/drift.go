package store

import (
	"context"
	"fmt"
	"time"

	"github.com/chant-bot/chant/sql/db"
)

// DriftCheck is the latest drift check of an environment.
type DriftCheck struct {
	RunTarget

	CheckedAt time.Time
	Result    string // JSON
}

// DriftChecks stores drift checks.
type DriftChecks struct{ db *DB }

// NewDriftChecks returns the store of drift checks in d.
func NewDriftChecks(d *DB) DriftChecks { return DriftChecks{d} }

// Put replaces an environment's check.
func (DriftChecks) Put(ctx context.Context, on Conn, c DriftCheck) error {
	err := new(db.Queries).PutDriftCheck(ctx, on, db.PutDriftCheckParams{
		RepoKey: c.RepoKey, Env: c.Env, Member: c.Project, CheckedAt: millis(c.CheckedAt), Result: c.Result,
	})
	if err != nil {
		return fmt.Errorf("storing the drift check of %s: %w", c.Env, err)
	}
	return nil
}

// List returns a repository's checks, ordered by environment and workspace project.
func (s DriftChecks) List(ctx context.Context, repoKey string) ([]DriftCheck, error) {
	return driftChecks(new(db.Queries).DriftChecks(ctx, s.db.Read, repoKey))
}

// All is List for every repository.
func (s DriftChecks) All(ctx context.Context) ([]DriftCheck, error) {
	return driftChecks(new(db.Queries).AllDriftChecks(ctx, s.db.Read))
}

func driftChecks(rows []db.DriftCheck, err error) ([]DriftCheck, error) {
	if err != nil {
		return nil, fmt.Errorf("reading drift checks: %w", err)
	}
	checks := make([]DriftCheck, len(rows))
	for i, r := range rows {
		checks[i] = DriftCheck{
			RunTarget: RunTarget{RepoKey: r.RepoKey, Env: r.Env, Project: r.Member},
			CheckedAt: time.UnixMilli(r.CheckedAt).UTC(), Result: r.Result,
		}
	}
	return checks, nil
}

// Delete removes an environment's check.
func (DriftChecks) Delete(ctx context.Context, on Conn, t RunTarget) error {
	if err := new(db.Queries).DeleteDriftCheck(ctx, on, db.DeleteDriftCheckParams{RepoKey: t.RepoKey, Env: t.Env, Member: t.Project}); err != nil {
		return fmt.Errorf("deleting the drift check of %s: %w", t.Env, err)
	}
	return nil
}
