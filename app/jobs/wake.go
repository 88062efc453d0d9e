package jobs

import (
	"context"
	"crypto/rand"
	"database/sql"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// wakeTx is Reconciler.Wake in the transaction that stores the fact.
func (j *Jobs) wakeTx(ctx context.Context, tx *sql.Tx, repoKey string, branches ...string) error {
	var subjects []store.Subject
	for _, branch := range slices.Sorted(slices.Values(branches)) {
		if err := j.Facts.Said.Put(ctx, tx, repoKey, hosting.NewsTarget(branch), store.Post{Hash: rand.Text(), PostedAt: j.Stage.Now()}); err != nil {
			return err
		}
		subjects = append(subjects, subjectOf(repoKey, hosting.BranchOf(branch)))
	}
	return j.raiseTx(ctx, tx, subjects...)
}

// wakeSubjectOf wakes the pull request of a plan job, or the branch of another.
func (j *Jobs) wakeSubjectOf(ctx context.Context, job named) error {
	return j.DB.InTx(ctx, func(tx *sql.Tx) error {
		if job.Number == 0 {
			return j.wakeTx(ctx, tx, job.repoKey(), job.Branch)
		}
		return j.raiseTx(ctx, tx, subjectOf(job.repoKey(), hosting.PullOf(job.Number)))
	})
}

// wakeAll wakes every branch of a repository, after a fact that is not about one of them.
func (j *Jobs) wakeAll(ctx context.Context, repoKey string) error {
	subjects, err := j.Subjects.ToSettle(ctx)
	if err != nil {
		return err
	}
	var branches []string
	for _, s := range subjects {
		if s.RepoKey == repoKey && s.Kind == store.SubjectBranch {
			branches = append(branches, s.Name)
		}
	}
	return j.DB.InTx(ctx, func(tx *sql.Tx) error { return j.wakeTx(ctx, tx, repoKey, branches...) })
}

// RaisePulls implements hosting.Queue.
func (j *Jobs) RaisePulls(ctx context.Context, repo engine.Repo, wanted func(number int) (bool, error)) error {
	subjects, err := j.Subjects.ToSettle(ctx)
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
	return j.DB.InTx(ctx, func(tx *sql.Tx) error { return j.raiseTx(ctx, tx, pulls...) })
}
