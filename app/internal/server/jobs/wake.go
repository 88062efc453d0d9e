package jobs

import (
	"context"
	"crypto/rand"
	"database/sql"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// wakeTx has some branches reconciled, in the transaction that stores a new fact about them.
func (q *Queue) wakeTx(ctx context.Context, tx *sql.Tx, repoKey string, branches ...string) error {
	var subjects []store.Subject
	for _, branch := range slices.Sorted(slices.Values(branches)) {
		if err := storage.FactOf(repoKey, hosting.NewsFact(branch)).SaveTx(ctx, q.db, tx, hosting.Text(rand.Text()), q.now()); err != nil {
			return err
		}
		subjects = append(subjects, subjectOf(repoKey, hosting.BranchOf(branch)))
	}
	return q.raiseTx(ctx, tx, subjects...)
}

// wakeSubjectOf has the pull request of a plan job reconciled, or the branch of any other job.
func (q *Queue) wakeSubjectOf(ctx context.Context, job commonArgs) error {
	return q.db.InTx(ctx, func(tx *sql.Tx) error {
		if job.Number == 0 {
			return q.wakeTx(ctx, tx, job.repoKey(), job.Branch)
		}
		return q.raiseTx(ctx, tx, subjectOf(job.repoKey(), hosting.PullOf(job.Number)))
	})
}

// wakeAll has every branch of a repository reconciled, after a change that concerns them all.
func (q *Queue) wakeAll(ctx context.Context, repoKey string) error {
	subjects, err := q.subjects.ToSettle(ctx)
	if err != nil {
		return err
	}
	var branches []string
	for _, s := range subjects {
		if s.RepoKey == repoKey && s.Kind == store.SubjectBranch {
			branches = append(branches, s.Name)
		}
	}
	return q.db.InTx(ctx, func(tx *sql.Tx) error { return q.wakeTx(ctx, tx, repoKey, branches...) })
}

// RaisePulls implements hosting.Queue.
func (q *Queue) RaisePulls(ctx context.Context, repo engine.Repo, wanted func(number int) (bool, error)) error {
	subjects, err := q.subjects.ToSettle(ctx)
	if err != nil {
		return err
	}
	var pulls []store.Subject
	for _, s := range subjects {
		if s.RepoKey != repo.Key() || s.Kind != store.SubjectPull {
			continue
		}
		number, err := numberOf(s.Name)
		if err != nil {
			return err
		}
		if raise, err := wanted(number); err != nil {
			return err
		} else if raise {
			pulls = append(pulls, s.Subject)
		}
	}
	if len(pulls) == 0 {
		return nil
	}
	return q.db.InTx(ctx, func(tx *sql.Tx) error { return q.raiseTx(ctx, tx, pulls...) })
}
