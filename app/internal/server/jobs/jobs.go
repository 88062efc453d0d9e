package jobs

import (
	"context"
	"log/slog"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/metrics"
	"github.com/chant-bot/chant/app/internal/server/notify"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// Jobs does the work of the queue with one version of the settings. A job keeps the one that it started with.
type Jobs struct {
	*Runner

	DB         *store.DB
	Facts      *storage.Facts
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
	Inbox      Inbox
	Pools      Pools
	Config     Config

	// Connect sets these.
	Reconciler *reconciling.Reconciler
	Queue      *Queue
	Unread     *UnreadItems
	announcer  *announcer
	comments   *commentReader

	swept     sweepMemory
	checkouts idleCheckouts
}

// Connect completes a Jobs whose other fields are set, and gives the loop its queue.
func (j *Jobs) Connect(loop *reconciling.Reconciler) {
	now := j.Stage.Now
	j.Reconciler = loop
	j.Queue = &Queue{
		db: j.DB, client: j.client, replica: j.replica, facts: j.Facts, subjects: j.Subjects, outcomes: j.Comments,
		pools: j.Pools, swept: &j.swept, log: j.Log, now: now,
	}
	j.Unread = &UnreadItems{db: j.DB, facts: j.Facts, queue: j.Queue, sites: j.Sites, loop: loop, log: j.Log, now: now}
	j.announcer = &announcer{db: j.DB, client: j.client, facts: j.Facts, repos: j.Repos, sender: j.Notifier, loop: loop, now: now, newID: j.Stage.NewID}
	j.comments = &commentReader{facts: j.Facts, outcomes: j.Comments, replica: j.replica, queue: j.Queue, unreadItems: j.Unread, loop: loop, now: now}
	loop.Queue = loopQueue{j.Queue, j.Unread, j.announcer}
}

// loopQueue is the server's hosting.Queue.
type loopQueue struct {
	*Queue
	*UnreadItems
	*announcer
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

// Inbox stores incoming webhooks.
type Inbox interface {
	// Yield waits while many webhooks are about to be stored, for at most the given time.
	Yield(ctx context.Context, most time.Duration)
}
