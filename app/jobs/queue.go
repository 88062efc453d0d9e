package jobs

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/app/internal/server/notify"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/metrics"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// Sites opens the repositories that the server serves.
type Sites interface {
	Open(ctx context.Context, repoKey string) (*repository.Client, error)
	// Know stores a repository that a webhook names, so that Open finds it.
	Know(ctx context.Context, repo engine.Repo) error
	// Ignores reports whether an event is from a repository that only matches a pattern, and does not use chant.
	Ignores(ctx context.Context, repo engine.Repo, event engine.Event) (bool, error)
	// Forget drops the cached connections of a GitHub App installation whose permissions or repositories changed.
	Forget(installation int64)
	// Moved drops the cached connection of a repository that is no longer found through it.
	Moved(repo engine.Repo)
	SweptSites
}

// SweptSites is the part of Sites that the sweep uses.
type SweptSites interface {
	// Listed returns the names of the repositories in the settings.
	Listed() []string
	// Matched returns the names of the repositories that match a pattern. With an error, it returns those that it knows.
	Matched(ctx context.Context) ([]string, error)
	// Discover asks the forge for a repository, and stores the answer. It returns forges.ErrNotFound if chant is not installed there.
	Discover(ctx context.Context, name string) (store.Repo, error)
	// Swept stores the result of a repository's sweep for the overview page. err may be nil.
	Swept(name string, err error)
	// Maintain repacks the git clones.
	Maintain(ctx context.Context) error
}

// Inbox is where deliveries come in.
type Inbox interface {
	// Yield waits, at most that long, while many wait to be stored.
	Yield(ctx context.Context, most time.Duration)
}

// Jobs does the work of the queue with one version of the settings. A job keeps the one that it started with.
type Jobs struct {
	*Runner

	DB         *store.DB
	Facts      *facts.Facts
	Subjects   store.Subjects
	Comments   store.Comments
	Deliveries store.Deliveries
	Repos      store.Repos
	Sites      Sites
	Decode     func(store.Delivery) (engine.Event, error)
	SelfID     func(ctx context.Context, repo engine.Repo) (int64, error)
	RunsDir    string
	Log        *slog.Logger
	Metrics    *metrics.Metrics
	Retention  time.Duration
	Notifier   notify.Sender
	Stage      *stage.Stage
	Reconciler *reconciling.Reconciler
	// ReadLag is how long the forge may take to show what a webhook has announced. Zero means 20 seconds.
	ReadLag time.Duration
	Inbox   Inbox
	Pools   Pools
	Config  Config

	swept     sweepMemory
	checkouts idleCheckouts
}

// Config has the operator's settings for jobs.
type Config struct {
	Sweep time.Duration
	// Parts is how many parts of shared plans run at once. A plan with no more than that is not shared.
	Parts int
	// PlanTimeout and ApplyTimeout limit one step; zero is no limit.
	PlanTimeout, ApplyTimeout time.Duration
	LogBytes                  int           // stored of one step
	LogRetention              time.Duration // zero: logs are never deleted
	DriftInterval             time.Duration // zero: drift is not checked
	NoPlanReuse               bool          // every plan reads the cloud in full
}

// soon tries a failed job again within a minute at most: what keeps one from
// ending is mostly a forge or a remote that comes back.
type soon struct{}

// NextRetry implements river.ClientRetryPolicy.
func (soon) NextRetry(job *rivertype.JobRow) time.Time {
	n := len(job.Errors) + 1
	return time.Now().Add(min(time.Duration(n*n)*time.Second, time.Minute))
}

func (j *Jobs) insert(ctx context.Context, args river.JobArgs) error {
	return j.DB.InTx(ctx, func(tx *sql.Tx) error {
		_, err := j.client.InsertTx(ctx, tx, args, nil)
		return err
	})
}

// Raise implements hosting.Queue.
func (j *Jobs) Raise(ctx context.Context, repo engine.Repo, s hosting.Subject) error {
	return j.DB.InTx(ctx, func(tx *sql.Tx) error { return j.raiseTx(ctx, tx, subjectOf(repo.Key(), s)) })
}

// raiseTx notes a fact about a subject. The first one since the subject was
// settled queues the settle; a settle that ends under a newer generation queues
// the next itself. So a subject has one settle at a time, however many facts
// come.
//
// Several are raised in one order everywhere: transactions that run side by side
// would wait for one another otherwise.
func (j *Jobs) raiseTx(ctx context.Context, tx *sql.Tx, subjects ...store.Subject) error {
	slices.SortFunc(subjects, func(a, b store.Subject) int {
		return cmp.Or(cmp.Compare(a.RepoKey, b.RepoKey), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	for _, subject := range subjects {
		generation, first, err := j.Subjects.Raise(ctx, tx, subject, j.Stage.Now())
		if err == nil && first {
			err = j.settleTx(ctx, tx, subject, generation)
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

func (j *Jobs) settleTx(ctx context.Context, tx *sql.Tx, s store.Subject, generation int64) error {
	_, err := j.client.InsertTx(ctx, tx, SettleArgs{RepoKey: s.RepoKey, Subject: string(s.Kind), Name: s.Name, Generation: generation}, nil)
	return err
}

// branches are the default branch and every branch tracked already.
func (j *Jobs) branches(ctx context.Context, repo engine.Repo, defaultBranch string) ([]string, error) {
	known, err := j.Subjects.ToSettle(ctx)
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
func (j *Jobs) QueuePlan(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) error {
	first := PlanArgs{RepoKey: repo.Key(), Number: number, Head: head, BaseBranch: baseBranch}
	// A job that a person has asked for has other arguments, so both would run.
	asked := first
	asked.Again = true
	isAsked := func(job *rivertype.JobRow) bool {
		var a PlanArgs
		return json.Unmarshal(job.EncodedArgs, &a) == nil && a == asked
	}
	jobs, err := j.listJobs(ctx, river.NewJobListParams().Kinds(first.Kind()).States(rivertype.JobStateAvailable, rivertype.JobStateRunning))
	if err != nil || slices.ContainsFunc(jobs, isAsked) {
		return err
	}
	return j.insert(ctx, first)
}

// QueueRecord implements hosting.Queue.
func (j *Jobs) QueueRecord(ctx context.Context, repo engine.Repo, branch, tip string) error {
	return j.insert(ctx, RecordArgs{RepoKey: repo.Key(), Branch: branch, Tip: tip})
}

// QueueTick implements hosting.Queue.
func (j *Jobs) QueueTick(ctx context.Context, repo engine.Repo, branch string) error {
	return j.insert(ctx, TickArgs{RepoKey: repo.Key(), Branch: branch})
}

// QueueApply implements hosting.Queue.
func (j *Jobs) QueueApply(ctx context.Context, repo engine.Repo, branch, env, member, commit string) error {
	return j.insert(ctx, ApplyArgs{RepoKey: repo.Key(), Branch: branch, Env: env, Member: member, Commit: commit})
}

// RequestPlan implements hosting.Queue.
func (j *Jobs) RequestPlan(ctx context.Context, repo engine.Repo, number int, head, baseBranch string) error {
	return j.DB.InTx(ctx, func(tx *sql.Tx) error {
		if err := j.Facts.NotePlanRequest(ctx, tx, repo, number, head); err != nil {
			return err
		}
		_, err := j.client.InsertTx(ctx, tx, PlanArgs{RepoKey: repo.Key(), Number: number, Head: head, BaseBranch: baseBranch, Again: true}, nil)
		return err
	})
}

// RequestApply implements hosting.Queue.
func (j *Jobs) RequestApply(ctx context.Context, repo engine.Repo, branch, env, member string) error {
	return j.insert(ctx, ApplyArgs{RepoKey: repo.Key(), Branch: branch, Env: env, Member: member})
}

// RequestRoots implements hosting.Queue.
func (j *Jobs) RequestRoots(ctx context.Context, repo engine.Repo, branch, env, member string, roots []string) error {
	return j.insert(ctx, ApplyArgs{RepoKey: repo.Key(), Branch: branch, Env: env, Member: member, Only: true, Roots: strings.Join(roots, "\n")})
}

// QueueCommand implements reconciling.CommandQueue: a comment is noted once, and
// handled until it has an outcome.
func (j *Jobs) QueueCommand(ctx context.Context, repo engine.Repo, ref engine.CommentRef, delivery string) error {
	return j.DB.InTx(ctx, func(tx *sql.Tx) error { return j.commandTx(ctx, tx, repo, ref, delivery) })
}

func (j *Jobs) commandTx(ctx context.Context, tx *sql.Tx, repo engine.Repo, ref engine.CommentRef, delivery string) error {
	if _, err := j.Comments.Receive(ctx, tx, repo.Key(), ref, j.Stage.Now()); err != nil {
		return err
	}
	_, err := j.client.InsertTx(ctx, tx, CommandArgs{RepoKey: repo.Key(), Ref: ref, Delivery: delivery}, nil)
	return err
}

// later turns a forge's rate limit, a remote that does not answer, or a lease that
// was not renewed in time, into a later try of the job, which keeps its reason for
// the log. A job of an archived repository ends: the sweep finds its work once that is in use again.
func (j *Jobs) later(err error) error {
	if errors.Is(err, matching.ErrArchived) {
		return nil
	}
	if wait, ok := waits(err); ok {
		return fmt.Errorf("%w (%w)", err, river.JobSnooze(wait))
	}
	return err
}

// waits tells whether a try failed only because it came too early, and for how
// long to wait.
func waits(err error) (time.Duration, bool) {
	if limited, ok := errors.AsType[*forges.RateLimited](err); ok {
		return max(time.Second, time.Until(limited.Until)), true
	}
	return 15 * time.Second, errors.Is(err, git.ErrUnreachable) || errors.Is(err, lease.ErrLost)
}

// finish completes a job in the transaction that stores what it found.
func finish[A river.JobArgs](ctx context.Context, j *Jobs, job *river.Job[A], store func(*sql.Tx) error) error {
	return j.DB.InTx(ctx, func(tx *sql.Tx) error {
		if err := store(tx); err != nil {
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
