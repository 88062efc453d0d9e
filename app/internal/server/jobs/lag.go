package jobs

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// defaultReadLag is how long the forge is asked again for something that a webhook has announced.
const defaultReadLag = 20 * time.Second

// UnreadItems tracks the comments and reviews that a webhook has announced, but that the forge's API does not return yet.
// One that could stop an apply, such as a revocation, holds applies back until it is read.
type UnreadItems struct {
	// ReadLag is how long the forge may take to show what a webhook has announced. Zero means 20 seconds.
	ReadLag time.Duration

	db    *store.DB
	facts *storage.Facts
	queue *Queue
	sites Sites
	loop  *reconciling.Reconciler
	log   *slog.Logger
	now   func() time.Time
}

func (u *UnreadItems) readLag() time.Duration { return cmp.Or(u.ReadLag, defaultReadLag) }

// askAgain snoozes a job for up to two seconds, but not past the time at which its item is overdue.
func (u *UnreadItems) askAgain(due time.Time) error {
	return river.JobSnooze(max(0, min(2*time.Second, due.Sub(u.now()))))
}

// announced stores the comments and reviews that a webhook announces as unread, and queues a job to look for those without
// an ID.
func (g *deliveryBatch) announced(ctx context.Context, client *repository.Client, d store.Delivery, event engine.Event) error {
	items, err := g.jobs.Reconciler.Commands().Announced(ctx, client, event)
	for _, item := range items {
		item.Received = d.ReceivedAt
		item.Due = g.jobs.Stage.Now().Add(g.jobs.Unread.readLag())
		g.writes = append(g.writes, func(ctx context.Context, tx *sql.Tx) error {
			_, err := g.jobs.Unread.editUnreadTx(ctx, tx, client.Repo, func(l unread.List) unread.List { return l.With(item) })
			return err
		})
		if !item.Named() {
			g.insert(reviewsArgs{RepoKey: client.Repo.Key(), Number: item.Ref.Number, Delivery: d.GUID})
		}
	}
	return err
}

// editUnreadTx edits the list of unread comments and reviews, and returns those that now block fewer applies.
func (u *UnreadItems) editUnreadTx(ctx context.Context, tx *sql.Tx, repo engine.Repo, edit func(unread.List) unread.List) (released unread.List, _ error) {
	err := storage.FactOf(repo.Key(), hosting.UnreadFact()).EditTx(ctx, u.db, tx, u.now(), func(before unread.List) unread.List {
		after := edit(before)
		released = before.Where(func(i unread.Item) bool {
			now, found := after.Find(i)
			return len(i.Stops) > 0 && (!found || !slices.Equal(now.Stops, i.Stops))
		})
		return after
	})
	return released, err
}

// EditUnread implements hosting.UnreadEditor.
func (u *UnreadItems) EditUnread(ctx context.Context, repo engine.Repo, edit func(unread.List) unread.List) error {
	return u.editUnread(ctx, repo, edit, func(*sql.Tx) error { return nil })
}

// editUnread edits the list, and calls also in the same transaction. It reconciles every branch if an apply may now start.
func (u *UnreadItems) editUnread(ctx context.Context, repo engine.Repo, edit func(unread.List) unread.List, also func(*sql.Tx) error) error {
	var released unread.List
	err := u.db.InTx(ctx, func(tx *sql.Tx) (err error) {
		if released, err = u.editUnreadTx(ctx, tx, repo, edit); err != nil {
			return err
		}
		return also(tx)
	})
	if err != nil || len(released) == 0 {
		return err
	}
	err = u.queue.wakeAll(ctx, repo.Key())
	u.resolveHolds(ctx, repo, released.Where(func(i unread.Item) bool { return i.Overdue(u.now()) }))
	return err
}

// resolveHolds edits chant's comments that said that an unreadable comment blocks applies, to mark them as resolved.
// One about a cancel stays, because the cancelled applies still wait.
func (u *UnreadItems) resolveHolds(ctx context.Context, repo engine.Repo, ended unread.List) {
	for _, item := range ended.Where(func(i unread.Item) bool { return !i.Cancels() }) {
		client, err := u.sites.Open(ctx, repo.Key())
		if err != nil {
			u.log.WarnContext(ctx, "the comment about a hold is not resolved", "error", err)
			return
		}
		commands.ResolveUnread(ctx, u.loop.Commands(), client, item)
	}
}

// missing handles a comment that the forge does not return. It is not marked as handled, because the forge may only be slow.
func (u *UnreadItems) missing(ctx context.Context, client *repository.Client, ref engine.CommentRef, delivery string) error {
	items, err := u.loop.Unread(ctx, client.Repo)
	if err != nil {
		return err
	}
	now := u.now()
	item, known := items.Find(unread.Item{Kind: unread.Comment, Ref: ref, Received: now, Due: now.Add(u.readLag())})
	if !known {
		err = u.EditUnread(ctx, client.Repo, func(l unread.List) unread.List {
			stored, _ := l.Find(item) // its webhook may have come meanwhile
			return l.With(stored)
		})
	}
	if err != nil || item.Overdue(now) {
		return errors.Join(err, u.unreadable(ctx, client, item, delivery))
	}
	return u.askAgain(item.Due)
}

// unreadable tells users that an overdue comment or review still cannot be read, and blocks applies. Calling it again
// changes nothing.
func (u *UnreadItems) unreadable(ctx context.Context, client *repository.Client, item unread.Item, delivery string) error {
	if len(item.Stops) == 0 {
		return nil
	}
	if err := u.loop.Commands().ReportUnread(ctx, client, item); err != nil {
		return err
	}
	err := u.EditUnread(ctx, client.Repo, func(l unread.List) unread.List {
		return l.Released(item, func(s unread.Stop) bool { return s.Verb == unread.Cancel })
	})
	if err != nil || delivery == "" { // without a webhook this is a sweep, which reconciles the branches anyway
		return err
	}
	return u.queue.wakeAll(ctx, client.Repo.Key())
}

// reviewsArgs waits until the forge lists what webhooks have said about a pull request's reviews.
// It is not unique: one that runs may have looked before the last webhook came.
type reviewsArgs struct {
	RepoKey  string `json:"repo"`
	Number   int    `json:"number"`
	Delivery string `json:"delivery,omitempty"`
}

// Kind implements river.JobArgs.
func (reviewsArgs) Kind() string { return "reviews" }

type reviewsWorker struct {
	river.WorkerDefaults[reviewsArgs]
	*Jobs
}

// Timeout implements river.Worker.
func (*reviewsWorker) Timeout(*river.Job[reviewsArgs]) time.Duration { return shortJobTimeout }

// Work looks for each item of the pull request that has no job of its own.
func (w *reviewsWorker) Work(ctx context.Context, job *river.Job[reviewsArgs]) error {
	client, err := w.Sites.Open(ctx, job.Args.RepoKey)
	if err != nil {
		return retryLater(err)
	}
	items, err := w.Reconciler.Unread(ctx, client.Repo)
	if err != nil {
		return err
	}
	var again error
	for _, item := range items.Where(func(i unread.Item) bool { return !i.Named() && i.Ref.Number == job.Args.Number }) {
		switch ref, found, findErr := commands.FindAnnounced(ctx, client, item); {
		case findErr != nil && !errors.Is(findErr, forges.ErrNotFound):
			err = findErr
		case found:
			err = w.listed(ctx, client.Repo, item, ref, job.Args.Delivery)
		case item.Overdue(w.Stage.Now()):
			err = w.Unread.unreadable(ctx, client, item, job.Args.Delivery)
		default:
			again = w.Unread.askAgain(item.Due)
		}
		if err != nil {
			return retryLater(err)
		}
	}
	return again
}

// listed removes a comment or review from the unread list, now that the forge returns it. A comment stays on the list
// under its ID, ref, until its commands have run.
func (w *reviewsWorker) listed(ctx context.Context, repo engine.Repo, item unread.Item, ref engine.CommentRef, delivery string) error {
	edit := func(l unread.List) unread.List {
		stored, found := l.Find(item)
		if !found || !stored.Received.Equal(item.Received) { // a newer webhook has its own job
			return l
		}
		if l = l.Without(item); item.Kind != unread.Comment {
			return l
		}
		stored.Ref = ref
		return l.With(stored)
	}
	if item.Kind == unread.Comment {
		return w.Unread.editUnread(ctx, repo, edit, func(tx *sql.Tx) error { return w.Queue.commandTx(ctx, tx, repo, ref, delivery) })
	}
	if err := errors.Join(w.Reconciler.Reader().Reviewed(ctx, repo, item.Ref.Number), w.Queue.Raise(ctx, repo, hosting.PullOf(item.Ref.Number))); err != nil {
		return err
	}
	return w.Unread.EditUnread(ctx, repo, edit)
}

// visitUnread asks the forge again for each overdue item. It drops very old ones, unless they hold an apply back.
func (s *repoSweep) visitUnread(ctx context.Context) error {
	repo := s.site.Repo
	now := s.Stage.Now()
	items, err := s.Reconciler.Unread(ctx, repo)
	for _, item := range items {
		switch {
		case err != nil || !item.Overdue(now):
		case !item.Abandoned(now) && item.Named():
			err = s.Queue.QueueCommand(ctx, repo, item.Ref, "")
		case !item.Abandoned(now):
			err = s.Queue.insert(ctx, reviewsArgs{RepoKey: repo.Key(), Number: item.Ref.Number})
		case len(item.Stops) == 0:
			err = s.Unread.editUnread(ctx, repo, func(l unread.List) unread.List { return l.Without(item) }, func(tx *sql.Tx) (err error) {
				if item.Named() {
					_, err = s.Comments.Decide(ctx, tx, repo.Key(), item.Ref, store.CommentDone, string(commands.Gone), now)
				}
				return err
			})
		}
	}
	return err
}

// awaitPull snoozes the first reconciliation of a pull request that the forge does not return yet.
func (u *UnreadItems) awaitPull(ctx context.Context, client *repository.Client, number int, since time.Time) error {
	due := since.Add(u.readLag())
	if !u.now().Before(due) {
		return nil
	}
	change, err := client.Forge.Change(ctx, client.Repo, number)
	justAppeared := err == nil && change.State == engine.Open && change.BaseBranch == client.DefaultBranch
	if errors.Is(err, forges.ErrNotFound) || justAppeared {
		return u.askAgain(due)
	}
	return err
}
