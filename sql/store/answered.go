package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chant-bot/chant/sql/db"
)

// horizonSetting holds the time before which a comment may have had an outcome that was deleted.
const horizonSetting = "comments-pruned-before"

// forgeSkew is how far a forge's clock may be ahead of ours.
const forgeSkew = time.Hour

// Subjects deletes a batch of the closed, reconciled pull requests and branches that have not changed since t, and
// their plan requests.
func (Retention) Subjects(ctx context.Context, tx *sql.Tx, t time.Time) error {
	q := new(db.Queries)
	_, err := q.DeleteOldSubjects(ctx, tx, db.DeleteOldSubjectsParams{UpdatedAt: millis(t), Limit: forgotten})
	if err == nil {
		_, err = q.DeleteOldPlanRequests(ctx, tx, millis(t))
	}
	if err != nil {
		return fmt.Errorf("pruning closed pull requests and branches: %w", err)
	}
	return nil
}

// DeleteBefore deletes a batch of the outcomes of comments received before t, and moves Horizon past them.
func (s Comments) DeleteBefore(ctx context.Context, tx *sql.Tx, t time.Time) error {
	received, err := new(db.Queries).DeleteOldComments(ctx, tx, db.DeleteOldCommentsParams{ReceivedAt: millis(t), Limit: forgotten})
	if err != nil {
		return fmt.Errorf("pruning comments: %w", err)
	}
	if len(received) == 0 {
		return nil
	}
	next := fromMillis(slices.Max(received)).Add(forgeSkew)
	if last, err := horizon(ctx, tx); err != nil || last.After(next) {
		return err
	}
	return NewSettings(s.db).Put(ctx, tx, horizonSetting, []byte(next.UTC().Format(time.RFC3339Nano)), next)
}

// Horizon returns the time before which the outcomes of comments may have been deleted, or zero. A comment from before
// then may have run although it has no outcome.
func (s Comments) Horizon(ctx context.Context) (time.Time, error) { return horizon(ctx, s.db.Read) }

func horizon(ctx context.Context, on db.DBTX) (time.Time, error) {
	value, err := new(db.Queries).GetSetting(ctx, on, horizonSetting)
	if errors.Is(err, sql.ErrNoRows) {
		return time.Time{}, nil
	}
	if err != nil {
		return time.Time{}, fmt.Errorf("reading the setting %s: %w", horizonSetting, err)
	}
	return time.Parse(time.RFC3339Nano, string(value))
}

// DeleteBefore deletes the posts from before t for which expires returns true. If expires also names a pull request, the
// post stays as long as that pull request is stored.
func (s Posts) DeleteBefore(ctx context.Context, t time.Time, expires func(target string) (pull string, ok bool)) error {
	q, page := new(db.Queries), db.OldPostsParams{Before: millis(t), Count: forgotten}
	for {
		rows, err := q.OldPosts(ctx, s.db.Read, page)
		if err == nil && len(rows) > 0 {
			err = s.db.InTx(ctx, func(tx *sql.Tx) (err error) {
				for _, row := range rows {
					if pull, ok := expires(row.Target); ok && err == nil {
						err = q.DeleteOldPost(ctx, tx, db.DeleteOldPostParams{RepoKey: row.RepoKey, Target: row.Target, Before: page.Before, Pull: pull})
					}
				}
				return err
			})
		}
		if err != nil {
			return fmt.Errorf("pruning posts: %w", err)
		}
		if len(rows) < forgotten {
			return nil
		}
		page.AfterRepo, page.AfterTarget = rows[forgotten-1].RepoKey, rows[forgotten-1].Target
	}
}
