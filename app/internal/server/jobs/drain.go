package jobs

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/logs"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

const (
	// batchSize is how many deliveries are processed in one transaction. It is small, because new webhooks cannot be stored
	// meanwhile.
	batchSize = 20
	// maxYield is how long a job pauses so that a burst of webhooks can be stored first.
	maxYield = time.Second
	// deliveryTimeout is how long one delivery may delay those of other repositories. One that takes longer is retried by its
	// repository's own job, within retriedDeliveryTimeout.
	deliveryTimeout        = 5 * time.Second
	retriedDeliveryTimeout = time.Minute
	// deliveryExpiry is how long a delivery is retried. After that, the sweep finds its work once the repository can be read
	// again.
	deliveryExpiry = 24 * time.Hour
	// drainTime is how long one job processes deliveries before it snoozes, so that a long backlog does not end in a timeout.
	drainTime = shortJobTimeout / 2
)

// eventWorker processes the stored webhook deliveries.
type eventWorker struct {
	river.WorkerDefaults[EventArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*eventWorker) Timeout(*river.Job[EventArgs]) time.Duration { return shortJobTimeout }

// Work processes all pending deliveries, unless another replica holds the lock. The holder checks again after it unlocks, so
// none is missed.
func (w *eventWorker) Work(ctx context.Context, _ *river.Job[EventArgs]) error {
	for {
		unlock, ok, err := w.replica.TryLock(ctx, queueEvent)
		if err != nil || !ok {
			return err
		}
		err = w.drain(ctx)
		unlock()
		if err != nil {
			return err
		}
		left, err := w.Deliveries.Pending(ctx, 1)
		if err != nil || len(left) == 0 {
			return err
		}
	}
}

// drain processes the pending deliveries, oldest first. One that fails is left to its repository's own job, so that it
// delays no other repository.
func (w *eventWorker) drain(ctx context.Context) error {
	for begin := w.Stage.Now(); ; {
		if w.Stage.Now().Sub(begin) > drainTime {
			return river.JobSnooze(0)
		}
		w.Inbox.Yield(ctx, maxYield)
		pending, err := w.Deliveries.Pending(ctx, batchSize)
		if err != nil || len(pending) == 0 {
			return err
		}
		g := w.newBatch(deliveryTimeout)
		for _, d := range pending {
			g.take(ctx, d)
		}
		if err := g.store(ctx); err != nil {
			return err
		}
	}
}

// waitingWorker retries the deliveries of one repository.
type waitingWorker struct {
	river.WorkerDefaults[WaitingArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*waitingWorker) Timeout(*river.Job[WaitingArgs]) time.Duration { return shortJobTimeout }

// Work processes the repository's waiting deliveries, and is retried while any remain.
func (w *waitingWorker) Work(ctx context.Context, job *river.Job[WaitingArgs]) error {
	repo := engine.Repo{Instance: job.Args.Instance, ID: job.Args.RepoID}
	for {
		waiting, err := w.Deliveries.Waiting(ctx, repo, batchSize)
		if err != nil {
			return err
		}
		g := w.newBatch(retriedDeliveryTimeout)
		for _, d := range waiting {
			g.take(ctx, d)
		}
		err = w.DB.InTx(ctx, func(tx *sql.Tx) error {
			if err := g.storeTx(ctx, tx); err != nil {
				return err
			}
			// A delivery that failed meanwhile queued no job, because that was a duplicate of this one. Its transaction
			// locks this job's row, so completing the job first makes the next query see that delivery.
			if _, err := river.JobCompleteTx[driver](ctx, tx, job); err != nil {
				return err
			}
			waited, err := w.Deliveries.WaitedFor(ctx, tx)
			if slices.Contains(waited, repo) {
				err = errStillWaiting
			}
			return err
		})
		if !errors.Is(err, errStillWaiting) {
			return err
		}
		if err := g.store(ctx); err != nil {
			return err
		}
		if g.failed != nil {
			return retryLater(g.failed)
		}
	}
}

var errStillWaiting = errors.New("deliveries are still waiting for the repository")

func (j *Jobs) newBatch(timeout time.Duration) *deliveryBatch {
	return &deliveryBatch{jobs: j, timeout: timeout, raised: map[store.Subject]bool{}, seen: map[engine.Repo]*sourceRepo{}}
}

// deliveryBatch collects the writes that some deliveries cause, for one transaction. A pull request or branch that many of
// them concern is reconciled once.
type deliveryBatch struct {
	jobs     *Jobs
	timeout  time.Duration // for one delivery
	outcomes []store.DeliveryOutcome
	raised   map[store.Subject]bool
	writes   []func(ctx context.Context, tx *sql.Tx) error
	seen     map[engine.Repo]*sourceRepo
	guid     string // of the delivery that is being handled
	failed   error  // the last error; if set, some deliveries must be retried
}

// sourceRepo is the repository that a delivery is from. ignored says why its deliveries are ignored, and err why they must
// be retried.
type sourceRepo struct {
	client  *repository.Client
	self    int64
	ignored string
	err     error
}

// take handles one delivery. Nothing is stored yet.
func (g *deliveryBatch) take(ctx context.Context, d store.Delivery) {
	g.guid = d.GUID
	ctx = logs.With(ctx, slog.String(logs.Delivery, d.GUID), slog.String("event", d.Event), slog.String("action", d.Action))
	if d.Repo.ID != 0 {
		logs.Add(ctx, slog.String(logs.Repository, d.Repo.FullName()))
	}
	ctx, cancel := context.WithTimeout(ctx, g.timeout)
	defer cancel()
	outcome, state, err := g.handle(ctx, d)
	switch {
	case err != nil && g.jobs.Stage.Now().Sub(d.ReceivedAt) > deliveryExpiry:
		outcome = fmt.Sprintf("gave up after %s: %v", deliveryExpiry, err)
		state = store.DeliveryFailed
	case err != nil:
		g.failed = fmt.Errorf("delivery %s: %w", d.GUID, err)
		outcome = "retrying: " + err.Error()
		state = store.DeliveryWaiting
		if d.State != store.DeliveryWaiting {
			g.insert(WaitingArgs{Instance: d.Repo.Instance, RepoID: d.Repo.ID})
		}
	}
	level := slog.LevelDebug
	if state == store.DeliveryFailed || state == store.DeliveryWaiting {
		level = slog.LevelWarn
	}
	g.jobs.Log.Log(ctx, level, "delivery", "outcome", outcome, "state", string(state))
	g.jobs.Metrics.Handled(d.Instance, string(state))
	g.outcomes = append(g.outcomes, store.DeliveryOutcome{ID: d.ID, State: state, Outcome: outcome})
}

func (g *deliveryBatch) handle(ctx context.Context, d store.Delivery) (string, store.DeliveryState, error) {
	event, err := g.jobs.Decode(d)
	if err != nil {
		return err.Error(), store.DeliveryFailed, nil //nolint:nilerr // the error is stored with the delivery
	}
	logs.Add(ctx, changeAttr(changeOf(event)))
	if ignored, ok := event.(engine.Ignored); ok {
		return ignored.Reason, store.DeliveryIgnored, nil
	}
	if changed, ok := event.(engine.InstallationChanged); ok {
		g.jobs.Sites.Forget(changed.Installation)
		g.insert(SweepArgs{})
		return "reloads the installation", store.DeliveryDone, nil
	}
	if d.Repo.ID == 0 {
		return "belongs to no repository", store.DeliveryIgnored, nil
	}
	if ignored, err := g.jobs.Sites.Ignores(ctx, d.Repo, event); ignored || err != nil {
		return "the repository has no declaration", store.DeliveryIgnored, err
	}
	from := g.sourceOf(ctx, d.Repo)
	switch {
	case from.err != nil:
		return "", "", from.err
	case from.ignored != "":
		return from.ignored, store.DeliveryIgnored, nil
	case d.Sender.ID == from.self && causedByChant(from.client, d, event):
		return "caused by chant", store.DeliveryIgnored, nil
	}
	from.err = g.announced(ctx, from.client, d, event)
	if from.err != nil {
		return "", "", from.err
	}
	receiver := reconciling.Receiver{Subjects: g, Commands: g, Heads: g.jobs.Reconciler, Reviews: g.jobs.Reconciler.Reader()}
	outcome, err := receiver.Receive(ctx, from.client.Forge, event)
	if e, ok := event.(engine.ChecksChanged); ok && err == nil && e.Rerun.App != "" {
		g.insert(rerunArgs{RepoKey: from.client.Repo.Key(), Commit: e.Commit, Rerun: e.Rerun, Delivery: d.GUID})
		outcome = "plans again if the check is chant's, and " + outcome
	}
	from.err = err // the repository's next delivery would fail too
	return outcome, store.DeliveryDone, err
}

// causedByChant reports whether a delivery from chant's account is about something that chant did. Acting on those would
// make each reconciliation cause another. If a person shares the account, only statuses are certainly chant's.
func causedByChant(client *repository.Client, d store.Delivery, event engine.Event) bool {
	switch event.(type) {
	case engine.ChangeUpdated, engine.ChangeClosed: // chant's own pull requests are planned like any other
		return false
	}
	// GitHub names the account that started a CI run as the sender of its result. So the result counts even if
	// chant started the run.
	if d.Event == "workflow_run" {
		return false
	}
	return !client.SharedAccount || d.Event == "status"
}

// sourceOf opens a repository once for the whole batch.
func (g *deliveryBatch) sourceOf(ctx context.Context, repo engine.Repo) *sourceRepo {
	if s := g.seen[repo]; s != nil {
		return s
	}
	s := &sourceRepo{}
	g.seen[repo] = s
	s.client, s.err = g.open(ctx, repo)
	if errors.Is(s.err, forges.ErrNotFound) { // it may have been transferred to another installation
		g.jobs.Sites.Moved(repo)
		s.client, s.err = g.open(ctx, repo)
	}
	if s.err == nil {
		// This stores the time from which the sweep looks for commands.
		_, s.err = g.jobs.Facts.ServedSince(ctx, s.client.Repo)
	}
	switch {
	case errors.Is(s.err, store.ErrNotFound) || errors.Is(s.err, forges.ErrNotFound):
		s.ignored = "the repository is not installed or not visible"
		s.err = nil
	case errors.Is(s.err, matching.ErrArchived):
		s.ignored = matching.ErrArchived.Error()
		s.err = nil
	case s.err == nil:
		s.self, s.err = g.jobs.SelfID(ctx, s.client.Repo)
	}
	return s
}

func (g *deliveryBatch) open(ctx context.Context, repo engine.Repo) (*repository.Client, error) {
	if err := g.jobs.Sites.Know(ctx, repo); err != nil {
		return nil, err
	}
	return g.jobs.Sites.Open(ctx, repo.Key())
}

// Raise implements reconciling.Raiser.
func (g *deliveryBatch) Raise(_ context.Context, repo engine.Repo, s hosting.Subject) error {
	g.raised[subjectOf(repo.Key(), s)] = true
	return nil
}

// RaiseBranches implements reconciling.Raiser.
func (g *deliveryBatch) RaiseBranches(ctx context.Context, repo engine.Repo, defaultBranch string) error {
	branches, err := g.jobs.Queue.branches(ctx, repo, defaultBranch)
	for _, branch := range branches {
		g.raised[subjectOf(repo.Key(), hosting.BranchOf(branch))] = true
	}
	return err
}

// QueueCommand implements reconciling.CommandQueue.
func (g *deliveryBatch) QueueCommand(_ context.Context, repo engine.Repo, ref engine.CommentRef) error {
	guid := g.guid
	g.writes = append(g.writes, func(ctx context.Context, tx *sql.Tx) error { return g.jobs.Queue.commandTx(ctx, tx, repo, ref, guid) })
	return nil
}

func (g *deliveryBatch) insert(args river.JobArgs) {
	g.writes = append(g.writes, func(ctx context.Context, tx *sql.Tx) error {
		_, err := g.jobs.client.InsertTx(ctx, tx, args, nil)
		return err
	})
}

// store commits without waiting for the disk. After a power loss, the deliveries are pending again, so nothing is lost.
func (g *deliveryBatch) store(ctx context.Context) error {
	return g.jobs.DB.InLazyTx(ctx, func(tx *sql.Tx) error { return g.storeTx(ctx, tx) })
}

func (g *deliveryBatch) storeTx(ctx context.Context, tx *sql.Tx) error {
	if err := g.jobs.Queue.raiseTx(ctx, tx, slices.Collect(maps.Keys(g.raised))...); err != nil {
		return err
	}
	for _, write := range g.writes {
		if err := write(ctx, tx); err != nil {
			return err
		}
	}
	return g.jobs.Deliveries.FinishAll(ctx, tx, g.outcomes, g.jobs.Stage.Now())
}
