package jobs

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// Cancel is Queue.Cancel for a process that runs no jobs.
func Cancel(ctx context.Context, d *store.DB, repo engine.Repo, which hosting.CancelFilter, by string) ([]string, error) {
	client, err := idleClient(d)
	if err != nil {
		return nil, err
	}
	return (&Queue{db: d, client: client}).Cancel(ctx, repo, which, by)
}

// Cancel implements hosting.Queue.
func (q *Queue) Cancel(ctx context.Context, repo engine.Repo, which hosting.CancelFilter, by string) ([]string, error) {
	found, err := q.listJobs(ctx, river.NewJobListParams().Kinds(PlanArgs{}.Kind(), ApplyArgs{}.Kind()).States(unfinishedStates...))
	if err != nil {
		return nil, err
	}
	return q.cancelJobs(ctx, found, store.CancelRequest{By: by}, func(job *rivertype.JobRow, a commonArgs) bool {
		return a.repoKey() == repo.Key() && matchesFilter(which, job, a)
	})
}

func matchesFilter(which hosting.CancelFilter, job *rivertype.JobRow, a commonArgs) bool {
	inBranch := which.Branch == "" || a.Branch == which.Branch
	inEnv := which.Env == "" || a.Env == which.Env
	inProject := which.Project == nil || a.Project == *which.Project
	ofRun := which.Run == 0 || runOf(job) == which.Run
	inTime := which.Before.IsZero() || job.CreatedAt.Before(which.Before)
	return a.Number == which.Number && inBranch && inEnv && inProject && ofRun && inTime
}

// CancelSuperseded implements hosting.Queue. Queued plans check the pull request themselves,
// unless they have no worker.
func (q *Queue) CancelSuperseded(ctx context.Context, repo engine.Repo, change engine.Change) error {
	request := store.CancelRequest{By: "an update of the pull request", Superseded: true}
	if change.State != engine.Open {
		request.By = "closing the pull request"
	}
	running, runningErr := q.listJobs(ctx, river.NewJobListParams().Kinds(PlanArgs{}.Kind()).States(rivertype.JobStateRunning))
	stranded, err := q.strandedJobs(ctx)
	if err := errors.Join(runningErr, err); err != nil {
		return err
	}
	_, err = q.cancelJobs(ctx, append(running, stranded...), request, func(_ *rivertype.JobRow, a commonArgs) bool {
		ofPull := a.repoKey() == repo.Key() && a.Number == change.Number
		current := change.State == engine.Open && a.Head == change.Head && a.BaseBranch == change.BaseBranch
		return ofPull && !current
	})
	return err
}

// cancelJobs stores the request for those of some jobs that match, and describes them.
func (q *Queue) cancelJobs(ctx context.Context, found []*rivertype.JobRow, request store.CancelRequest, match func(*rivertype.JobRow, commonArgs) bool) ([]string, error) {
	found = slices.DeleteFunc(found, func(job *rivertype.JobRow) bool { return !match(job, argsOf(job)) })
	if len(found) == 0 {
		return nil, nil
	}
	var names []string
	err := q.db.InTx(ctx, func(tx *sql.Tx) error {
		for _, job := range found {
			if err := store.NewCancels(q.db).Add(ctx, tx, job.ID, job.CreatedAt, request); err != nil {
				return err
			}
			names = append(names, argsOf(job).describe())
		}
		return nil
	})
	slices.Sort(names)
	return slices.Compact(names), err
}

// listJobs reads all pages of a list without taking SQLite's one write connection.
func (q *Queue) listJobs(ctx context.Context, list *river.JobListParams) (all []*rivertype.JobRow, err error) {
	const pageSize = 1000
	tx, err := q.db.Read.BeginTx(ctx, &sql.TxOptions{ReadOnly: true})
	if err != nil {
		return nil, fmt.Errorf("listing jobs: %w", err)
	}
	defer func() { _ = tx.Rollback() }()
	for {
		page, err := q.client.JobListTx(ctx, tx, list.First(pageSize))
		if err != nil {
			return nil, fmt.Errorf("listing jobs: %w", err)
		}
		if all = append(all, page.Jobs...); len(page.Jobs) < pageSize {
			return all, nil
		}
		list = list.After(page.LastCursor)
	}
}

// describe names a plan or apply job for users.
func (a commonArgs) describe() string {
	switch {
	case a.Number != 0:
		return fmt.Sprintf("plan of #%d", a.Number)
	case a.Project != "":
		return fmt.Sprintf("apply of %s to %s", a.Project, a.Env)
	}
	return "apply to " + a.Env
}
