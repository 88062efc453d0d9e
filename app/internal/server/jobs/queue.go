package jobs

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/store"
)

// Queue adds, lists, cancels and routes jobs. It runs none.
type Queue struct {
	db       *store.DB
	client   *river.Client[*sql.Tx]
	replica  *queue.Replica
	facts    *storage.Facts
	subjects store.Subjects
	outcomes store.Comments
	pools    Pools
	swept    *sweepMemory
	log      *slog.Logger
	now      func() time.Time
}

func (q *Queue) insert(ctx context.Context, args river.JobArgs) error {
	return q.db.InTx(ctx, func(tx *sql.Tx) error {
		_, err := q.client.InsertTx(ctx, tx, args, nil)
		return err
	})
}

// Raise implements hosting.Queue.
func (q *Queue) Raise(ctx context.Context, repo engine.Repo, s hosting.Subject) error {
	return q.db.InTx(ctx, func(tx *sql.Tx) error { return q.raiseTx(ctx, tx, subjectOf(repo.Key(), s)) })
}

// raiseTx marks some subjects as changed. The first change queues a reconciliation, which queues another if more arrive
// while it runs, so a subject has one at a time. The subjects are sorted, so that concurrent transactions cannot deadlock.
func (q *Queue) raiseTx(ctx context.Context, tx *sql.Tx, subjects ...store.Subject) error {
	slices.SortFunc(subjects, func(a, b store.Subject) int {
		return cmp.Or(cmp.Compare(a.RepoKey, b.RepoKey), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	for _, subject := range subjects {
		generation, first, err := q.subjects.Raise(ctx, tx, subject, q.now())
		if err == nil && first {
			err = q.queueReconcileTx(ctx, tx, subject, generation)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func subjectOf(repoKey string, s hosting.Subject) store.Subject {
	return store.Subject{RepoKey: repoKey, Kind: store.SubjectKind(s.Kind), Name: s.Name}
}

func (q *Queue) queueReconcileTx(ctx context.Context, tx *sql.Tx, s store.Subject, generation int64) error {
	_, err := q.client.InsertTx(ctx, tx, ReconcileArgs{RepoKey: s.RepoKey, Subject: string(s.Kind), Name: s.Name, Generation: generation}, nil)
	return err
}

// branches returns the default branch, and every other branch that the server tracks.
func (q *Queue) branches(ctx context.Context, repo engine.Repo, defaultBranch string) ([]string, error) {
	known, err := q.subjects.ToSettle(ctx)
	if err != nil {
		return nil, err
	}
	branches := []string{defaultBranch}
	for _, s := range known {
		if s.RepoKey == repo.Key() && s.Kind == store.SubjectBranch && s.Name != defaultBranch {
			branches = append(branches, s.Name)
		}
	}
	return branches, nil
}

// QueuePlan implements hosting.Queue.
func (q *Queue) QueuePlan(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) error {
	first := PlanArgs{RepoKey: repo.Key(), Number: number, Head: head, BaseBranch: baseBranch}
	// Skip this if a person has requested the same plan. That job has other arguments, so River would run both.
	asked := first
	asked.Again = true
	isAsked := func(job *rivertype.JobRow) bool {
		var a PlanArgs
		return json.Unmarshal(job.EncodedArgs, &a) == nil && a == asked
	}
	jobs, err := q.listJobs(ctx, river.NewJobListParams().Kinds(first.Kind()).States(rivertype.JobStateAvailable, rivertype.JobStateRunning))
	if err != nil || slices.ContainsFunc(jobs, isAsked) {
		return err
	}
	return q.insert(ctx, first)
}

// QueueRecord implements hosting.Queue.
func (q *Queue) QueueRecord(ctx context.Context, repo engine.Repo, branch, tip string) error {
	return q.insert(ctx, RecordArgs{RepoKey: repo.Key(), Branch: branch, Tip: tip})
}

// QueueTick implements hosting.Queue.
func (q *Queue) QueueTick(ctx context.Context, repo engine.Repo, branch string) error {
	return q.insert(ctx, TickArgs{RepoKey: repo.Key(), Branch: branch})
}

// QueueApply implements hosting.Queue.
func (q *Queue) QueueApply(ctx context.Context, repo engine.Repo, branch, env, projectName, commit string) error {
	return q.insert(ctx, ApplyArgs{RepoKey: repo.Key(), Branch: branch, Env: env, Project: projectName, Commit: commit})
}

// RequestPlan implements hosting.Queue.
func (q *Queue) RequestPlan(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) error {
	return q.db.InTx(ctx, func(tx *sql.Tx) error {
		if err := q.facts.NotePlanRequest(ctx, tx, repo, number, head); err != nil {
			return err
		}
		_, err := q.client.InsertTx(ctx, tx, PlanArgs{RepoKey: repo.Key(), Number: number, Head: head, BaseBranch: baseBranch, Again: true}, nil)
		return err
	})
}

// RequestApply implements hosting.Queue.
func (q *Queue) RequestApply(ctx context.Context, repo engine.Repo, branch, env, projectName string) error {
	return q.insert(ctx, ApplyArgs{RepoKey: repo.Key(), Branch: branch, Env: env, Project: projectName})
}

// RequestRoots implements hosting.Queue.
func (q *Queue) RequestRoots(ctx context.Context, repo engine.Repo, branch, env, projectName string, roots []string) error {
	return q.insert(ctx, ApplyArgs{RepoKey: repo.Key(), Branch: branch, Env: env, Project: projectName, Only: true, Roots: strings.Join(roots, "\n")})
}

// QueueCommand stores a comment as received, and queues the job that runs its commands.
func (q *Queue) QueueCommand(ctx context.Context, repo engine.Repo, ref engine.CommentRef, delivery string) error {
	return q.db.InTx(ctx, func(tx *sql.Tx) error { return q.commandTx(ctx, tx, repo, ref, delivery) })
}

func (q *Queue) commandTx(ctx context.Context, tx *sql.Tx, repo engine.Repo, ref engine.CommentRef, delivery string) error {
	if _, err := q.outcomes.Receive(ctx, tx, repo.Key(), ref, q.now()); err != nil {
		return err
	}
	_, err := q.client.InsertTx(ctx, tx, CommandArgs{RepoKey: repo.Key(), Ref: ref, Delivery: delivery}, nil)
	return err
}

// finish completes a job in the transaction that stores what it found.
func finish[A river.JobArgs](ctx context.Context, db *store.DB, job *river.Job[A], write func(*sql.Tx) error) error {
	return db.InTx(ctx, func(tx *sql.Tx) error {
		if err := write(tx); err != nil {
			return err
		}
		_, err := river.JobCompleteTx[driver](ctx, tx, job)
		return err
	})
}

func numberOf(name string) (int, error) {
	n, err := strconv.Atoi(name)
	if err != nil || n <= 0 {
		return 0, fmt.Errorf("subject %q is not a pull request number", name)
	}
	return n, nil
}

// QueueReplan implements hosting.Queue.
func (q *Queue) QueueReplan(ctx context.Context, repo engine.Repo, change engine.Change, plan int64) error {
	return q.insert(ctx, PlanArgs{RepoKey: repo.Key(), Number: change.Number, Head: change.Head, BaseBranch: change.BaseBranch, Replaces: plan})
}

// QueueBeside implements hosting.Queue.
func (q *Queue) QueueBeside(ctx context.Context, repo engine.Repo, branch, env, projectName, commit string, newest int64) error {
	return q.insert(ctx, ApplyArgs{RepoKey: repo.Key(), Branch: branch, Env: env, Project: projectName, Commit: commit, Beside: newest})
}

// IsApplying implements hosting.Queue.
func (q *Queue) IsApplying(ctx context.Context, repo engine.Repo, env, projectName string) (bool, error) {
	running, err := q.listJobs(ctx, river.NewJobListParams().Kinds(ApplyArgs{}.Kind()).States(rivertype.JobStateRunning))
	return slices.ContainsFunc(running, func(job *rivertype.JobRow) bool {
		a := argsOf(job)
		return a.repoKey() == repo.Key() && a.Env == env && a.Project == projectName
	}), err
}

// RequestDrift implements hosting.Queue.
func (q *Queue) RequestDrift(ctx context.Context, repo engine.Repo, env, projectName string) error {
	return q.insert(ctx, driftArgs{RepoKey: repo.Key(), Env: env, Project: projectName})
}

// Revisit implements hosting.Queue.
func (q *Queue) Revisit(repo engine.Repo) { q.swept.invalidate(repo.Key()) }
