package jobs

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/queue"
	"github.com/chant-bot/chant/sql/store"
)

// commandWorker reads comments.
type commandWorker struct {
	river.WorkerDefaults[CommandArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*commandWorker) Timeout(*river.Job[CommandArgs]) time.Duration { return shortJobTimeout }

// Work runs the comment's commands, unless they have run before.
func (w *commandWorker) Work(ctx context.Context, job *river.Job[CommandArgs]) error {
	a := job.Args
	client, err := w.Sites.Open(ctx, a.RepoKey)
	if err != nil {
		return retryLater(err)
	}
	if err := w.readEarlierStops(ctx, client, a); errors.Is(err, &river.JobSnoozeError{}) {
		return err
	} else if err != nil { // the earlier comments' own jobs report the error
		w.Log.WarnContext(ctx, "earlier comments are not read first", "error", err)
	}
	result, err := w.comments.readComment(ctx, client, a.Ref, a.Delivery)
	if errors.Is(err, &river.JobSnoozeError{}) {
		return err
	}
	if rejected, ok := git.Forbidden(err); ok {
		return errors.Join(err, w.Reconciler.Commands().CommentRejected(ctx, client, a.Ref, rejected))
	}
	if refusal, denied := errors.AsType[*forges.Forbidden](err); denied && refusal.Permission != "" {
		return retryAndReport(job.JobRow, err, func(string) error {
			return commands.CommentForbidden(ctx, w.Reconciler.Commands(), client, a.Ref, refusal)
		})
	}
	if err != nil {
		return retryAndReport(job.JobRow, err, func(reference string) error {
			return w.Reconciler.Commands().CommentFailed(ctx, client, a.Ref, reference)
		})
	}
	if result == commands.Gone {
		return retryLater(w.Unread.missing(ctx, client, a.Ref, a.Delivery))
	}
	if len(job.Errors) > 0 {
		commands.CommentRetried(ctx, w.Reconciler.Commands(), client, a.Ref)
	}
	return w.Unread.editUnread(ctx, client.Repo, withoutComment(a.Ref), func(tx *sql.Tx) error {
		_, err := river.JobCompleteTx[driver](ctx, tx, job)
		return err
	})
}

func withoutComment(ref engine.CommentRef) func(unread.List) unread.List {
	return func(l unread.List) unread.List { return l.Without(unread.Item{Kind: unread.Comment, Ref: ref}) }
}

// commentReader finds the comments whose commands have not run, and runs each once.
type commentReader struct {
	facts       *storage.Facts
	outcomes    store.Comments
	replica     *queue.Replica
	queue       *Queue
	unreadItems *UnreadItems
	loop        *reconciling.Reconciler
	now         func() time.Time
}

// readComment runs the commands of a comment and stores its outcome, unless it has one. It snoozes while
// another job reads the comment.
func (r *commentReader) readComment(ctx context.Context, client *repository.Client, ref engine.CommentRef, delivery string) (commands.Outcome, error) {
	key := client.Repo.Key()
	unlock, err := awaitLock(ctx, r.replica, "comment", key, string(ref.Kind), strconv.FormatInt(ref.ID, 10))
	if err != nil {
		return "", err
	}
	defer unlock()
	if decided, err := r.hasOutcome(ctx, key, ref); err != nil || decided {
		return commands.Done, err
	}
	horizon, err := r.outcomes.Horizon(ctx)
	if err != nil {
		return "", err
	}
	result, err := parallel.Catch(func() (commands.Outcome, error) {
		return r.loop.Commands().Handle(ctx, client, ref, delivery, horizon)
	})
	if err != nil || result == commands.Gone {
		return result, err
	}
	return result, r.unreadItems.editUnread(ctx, client.Repo, withoutComment(ref), func(tx *sql.Tx) error {
		if _, err := r.outcomes.Receive(ctx, tx, key, ref, r.now()); err != nil {
			return err
		}
		_, err := r.outcomes.Decide(ctx, tx, key, ref, outcomeOf(result), string(result), r.now())
		return err
	})
}

func (r *commentReader) hasOutcome(ctx context.Context, repoKey string, ref engine.CommentRef) (bool, error) {
	outcome, _, err := r.outcomes.Outcome(ctx, repoKey, ref)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	return err == nil && outcome != store.CommentReceived, err
}

func outcomeOf(o commands.Outcome) store.CommentOutcome {
	if o == commands.Refused {
		return store.CommentRefused
	}
	return store.CommentDone
}

// readEarlierStops first runs the earlier comments of the pull request that revoke, freeze or cancel. A revocation ends
// every approval before it on the ledger, so writing it late would also end those that were posted after it.
func (w *commandWorker) readEarlierStops(ctx context.Context, client *repository.Client, a CommandArgs) error {
	items, err := w.Reconciler.Unread(ctx, client.Repo)
	if err != nil || a.Ref.Number == 0 {
		return err
	}
	announced := slices.ContainsFunc(items.Objections(a.Ref.Number), func(i unread.Item) bool { return i.Kind == unread.Comment && i.Ref != a.Ref })
	if a.Delivery != "" && !announced {
		return nil
	}
	comments, err := w.comments.undecidedOn(ctx, client, a.Ref.Number)
	if err != nil {
		return err
	}
	own := slices.IndexFunc(comments, func(c forges.Comment) bool { return c.Ref == a.Ref })
	for _, c := range comments[:max(own, 0)] {
		stops, err := mayStop(ctx, client, c)
		if err == nil && stops {
			_, err = w.comments.readComment(ctx, client, c.Ref, "")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func mayStop(ctx context.Context, client *repository.Client, c forges.Comment) (bool, error) {
	return commands.MayStop(ctx, client, engine.CommandPosted{Repo: client.Repo, Comment: c.Ref, Author: c.Author, Text: c.Body})
}

// undecidedOn returns the commands on a pull request that have no outcome, oldest first.
func (r *commentReader) undecidedOn(ctx context.Context, client *repository.Client, number int) ([]forges.Comment, error) {
	comments, err := listComments(ctx, client, number)
	if errors.Is(err, forges.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(comments, func(a, b forges.Comment) int { return a.CreatedAt.Compare(b.CreatedAt) })
	return r.undecided(ctx, client, comments)
}

// mergeReader runs the commands and reviews that were posted before a merge but not yet read, so that its record includes
// them. It lists them on the forge, because their webhooks may be lost.
type mergeReader struct {
	comments *commentReader
	read     []int // the pull requests whose comments it has read
}

// ReadPull implements recording.CommentReader.
func (m *mergeReader) ReadPull(ctx context.Context, st *stage.Stage, in recording.RecordInput, env project.Env, projectName string, change engine.Change) error {
	if !slices.Contains(m.read, change.Number) {
		if err := m.comments.readBeforeMerge(ctx, in.Client, change); err != nil {
			return err
		}
		m.read = append(m.read, change.Number)
	}
	return commands.MergedReviews{Handler: m.comments.loop.Commands()}.ReadPull(ctx, st, in, env, projectName, change)
}

// readBeforeMerge runs the unread commands that were posted before a pull request's merge, and any later ones that could
// stop an apply.
func (r *commentReader) readBeforeMerge(ctx context.Context, client *repository.Client, change engine.Change) error {
	comments, err := r.undecidedOn(ctx, client, change.Number)
	if err != nil {
		return err
	}
	for _, c := range comments {
		stops, err := mayStop(ctx, client, c)
		if err == nil && (stops || commands.PostedBeforeMerge(c, change)) {
			err = r.readForRecord(ctx, client, c, stops)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readForRecord runs a comment before a merge is recorded. If that fails, the comment gets its own job, and the record waits
// only for a comment that could stop an apply.
func (r *commentReader) readForRecord(ctx context.Context, client *repository.Client, c forges.Comment, stops bool) error {
	result, readErr := r.readComment(ctx, client, c.Ref, "")
	switch {
	case errors.Is(readErr, &river.JobSnoozeError{}):
		return readErr
	case result == commands.Gone: // the forge does not return the comment yet, or it was deleted
		readErr = river.JobSnooze(lockWait)
	case readErr == nil:
		return nil
	}
	if err := r.queue.QueueCommand(ctx, client.Repo, c.Ref, ""); err != nil || !stops {
		return err
	}
	return readErr
}
