package store

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/chant-bot/chant/sql/db"
)

// forgotten is how many rows of one kind a transaction deletes.
const forgotten = 200

// Retention deletes old rows that nothing needs any more.
type Retention struct{}

// Runs deletes a batch of the ended runs and the plans from before t, in one transaction. It keeps the newest run of
// each target, and the plans of a pull request that is open or awaits reconciliation. It also deletes the ledger
// indexes that have not changed since t.
func (Retention) Runs(ctx context.Context, tx *sql.Tx, ended string, t time.Time) error {
	q := new(db.Queries)
	ids, err := q.OldRuns(ctx, tx, db.OldRunsParams{Before: millis(t), Ended: ended, Count: forgotten})
	if err != nil {
		return fmt.Errorf("listing old runs: %w", err)
	}
	for _, id := range ids {
		for _, forget := range []func(context.Context, db.DBTX, int64) error{q.DeleteRunEvents, q.DeleteRunMerges, q.DeleteRun} {
			if err := forget(ctx, tx, id); err != nil {
				return fmt.Errorf("forgetting run %d: %w", id, err)
			}
		}
	}
	if _, err := q.DeleteOldPlans(ctx, tx, db.DeleteOldPlansParams{CreatedAt: millis(t), Limit: forgotten}); err != nil {
		return fmt.Errorf("forgetting old plans: %w", err)
	}
	if err := q.DeleteOldIndexes(ctx, tx, millis(t)); err != nil {
		return fmt.Errorf("forgetting old indexes of ledgers: %w", err)
	}
	return nil
}

// Audit deletes a batch of the audit entries from before t.
func (Retention) Audit(ctx context.Context, on Conn, t time.Time) error {
	if _, err := new(db.Queries).DeleteOldAudit(ctx, on, db.DeleteOldAuditParams{At: millis(t), Limit: forgotten}); err != nil {
		return fmt.Errorf("pruning the audit trail: %w", err)
	}
	return nil
}

// Reports deletes a batch of the reports that were last updated before t.
func (Retention) Reports(ctx context.Context, on Conn, t time.Time) error {
	if _, err := new(db.Queries).DeleteOldReports(ctx, on, db.DeleteOldReportsParams{UpdatedAt: millis(t), Limit: forgotten}); err != nil {
		return fmt.Errorf("forgetting old reports: %w", err)
	}
	return nil
}
