package store

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/sql/db"
)

// Carries stores that a run includes some merge commits, for Carrying to find.
func (s Runs) Carries(ctx context.Context, on Conn, t RunTarget, id int64, merges []string) error {
	for _, commit := range merges {
		err := new(db.Queries).CarryMerge(ctx, on, db.CarryMergeParams{
			RepoKey: t.RepoKey, Env: t.Env, Member: t.Project, CommitSha: commit, RunID: id,
		})
		if err != nil {
			return fmt.Errorf("noting that run %d carries %s: %w", id, commit, err)
		}
	}
	return nil
}

// Carrying returns the newest run of a target that includes a merge commit, or ErrNotFound.
func (s Runs) Carrying(ctx context.Context, t RunTarget, merge string) (Run, error) {
	row, err := new(db.Queries).RunCarrying(ctx, s.db.Read, db.RunCarryingParams{
		RepoKey: t.RepoKey, Env: t.Env, Member: t.Project, CommitSha: merge,
	})
	return run(row, err)
}

// InStatus reads every run in a status, oldest first.
func (s Runs) InStatus(ctx context.Context, status string) ([]Run, error) {
	rows, err := new(db.Queries).RunsInStatus(ctx, s.db.Read, status)
	if err != nil {
		return nil, fmt.Errorf("listing runs that are %s: %w", status, err)
	}
	out := make([]Run, len(rows))
	for i, row := range rows {
		if out[i], err = run(row, nil); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// IDsInStatus lists the runs of a target that have a status, oldest first.
func (s Runs) IDsInStatus(ctx context.Context, t RunTarget, status string) ([]int64, error) {
	ids, err := new(db.Queries).RunIDsInStatus(ctx, s.db.Read, db.RunIDsInStatusParams{RepoKey: t.RepoKey, Env: t.Env, Member: t.Project, Status: status})
	if err != nil {
		return nil, fmt.Errorf("listing the runs of %s that are %s: %w", t.Env, status, err)
	}
	return ids, nil
}

// IDsAt lists the runs of a target at a commit, oldest first.
func (s Runs) IDsAt(ctx context.Context, t RunTarget, commit string) ([]int64, error) {
	ids, err := new(db.Queries).RunIDsAt(ctx, s.db.Read, db.RunIDsAtParams{RepoKey: t.RepoKey, Env: t.Env, Member: t.Project, CommitSha: commit})
	if err != nil {
		return nil, fmt.Errorf("listing the runs of %s: %w", commit, err)
	}
	return ids, nil
}
