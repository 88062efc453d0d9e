package jobs

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"time"

	"github.com/riverqueue/river"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/unread"
)

// inboxPage is how many unprocessed deliveries an apply examines. With more, it waits for them.
const inboxPage = 100

// stopInInbox reports whether an unprocessed webhook may announce a revocation, freeze or cancel. Call it before
// reading UnreadItems, because processing a webhook moves it from the inbox to that list.
func (j *Jobs) stopInInbox(ctx context.Context, client *repository.Client) (bool, error) {
	pending, pendingErr := j.Deliveries.Pending(ctx, inboxPage)
	waiting, err := j.Deliveries.Waiting(ctx, client.Repo, inboxPage)
	if err := errors.Join(pendingErr, err); err != nil || len(pending) == inboxPage || len(waiting) == inboxPage {
		return true, err
	}
	for _, d := range slices.Concat(pending, waiting) {
		if d.Repo.Key() != client.Repo.Key() {
			continue
		}
		event, err := j.Decode(d)
		if err != nil { // the inbox marks it as failed
			continue
		}
		if stops, err := commands.MayStop(ctx, client, event); err != nil || stops {
			return true, err
		}
	}
	return false, nil
}

// checkUnread reports whether an apply may start. A webhook may have announced a comment that could stop the apply, but
// that has not been read yet. It then snoozes the job, or completes it if the comment stays unreadable. A job with an
// interrupted run continues, to store its results; the comment then stops its next step.
func (w *applyWorker) checkUnread(ctx context.Context, client *repository.Client, job *river.Job[ApplyArgs]) (free bool, _ error) {
	a := job.Args
	inInbox, inboxErr := w.stopInInbox(ctx, client)
	held, wait, err := w.heldNow(ctx, a)
	switch err = errors.Join(inboxErr, err); {
	case err != nil:
		return false, retryLater(err)
	case inInbox || wait:
		return false, river.JobSnooze(lockWait)
	case !held:
		return true, nil
	}
	if running, err := w.runningIDs(ctx, a); err != nil || len(running) > 0 {
		return err == nil, err
	}
	if err := finish(ctx, w.DB, job, func(*sql.Tx) error { return nil }); err != nil {
		return false, err
	}
	// The comment may have been read while this job ran, and the next job was then dropped as a duplicate.
	if held, _, err := w.heldNow(ctx, a); err != nil || held {
		return false, err
	}
	return false, w.Queue.Raise(ctx, client.Repo, hosting.BranchOf(a.Branch))
}

// heldNow reports whether an unread comment or review blocks the apply. It opens its own client, so that the apply does
// not start from what is cached here.
func (w *applyWorker) heldNow(ctx context.Context, a ApplyArgs) (held, wait bool, _ error) {
	client, err := w.Sites.Open(ctx, a.RepoKey)
	if err != nil {
		return false, false, err
	}
	items, wait, err := w.Reconciler.Reader().UnreadHold(ctx, client, a.Branch, a.Env, a.Project)
	return len(items) > 0, wait, err
}

// holdSteps returns a check that runs before each step, and waits for any unread comment that could stop the apply.
func (w *applyWorker) holdSteps(client *repository.Client, job *river.Job[ApplyArgs], c *control) runctl.Held {
	return func(ctx context.Context, pulls []int) (string, error) {
		for {
			inInbox, inboxErr := w.stopInInbox(ctx, client)
			items, err := w.Reconciler.Unread(ctx, client.Repo)
			// Poll for a cancel last: it is stored before its comment leaves the unread list, so none is missed.
			if err := errors.Join(inboxErr, err, c.poll(ctx, w.DB, job.JobRow)); err != nil {
				return "", err
			}
			held, wait := items.Hold(unread.Apply{Branch: job.Args.Branch, Env: job.Args.Env, Pulls: pulls}, w.Stage.Now())
			switch cancelled := runctl.Cancelled(ctx); {
			case cancelled != nil:
				return "", cancelled
			case inInbox || wait:
			case len(held) > 0:
				return gather.HeldBy(held[0]), nil
			default:
				return "", nil
			}
			select {
			case <-ctx.Done():
				return "", ctx.Err()
			case <-time.After(cancelPoll):
			}
		}
	}
}

// awaitUnread snoozes a record job while a comment or review that gives or ends an approval may be about to be read.
func (w *recordWorker) awaitUnread(ctx context.Context, client *repository.Client) error {
	inInbox, inboxErr := w.stopInInbox(ctx, client)
	items, err := w.Reconciler.Unread(ctx, client.Repo)
	if err := errors.Join(inboxErr, err); err != nil {
		return retryLater(err)
	}
	if inInbox || items.DelaysRecords(w.Stage.Now()) {
		return river.JobSnooze(lockWait)
	}
	return nil
}

// controls returns the settings of a record job.
func (w *recordWorker) controls() runctl.Options {
	o := w.options()
	o.Reuse.Accepts = engine.RecentReads
	return o
}

// holdMerges returns the check for an unread revocation or dismissal on a merge's pull request.
func (w *recordWorker) holdMerges(client *repository.Client) runctl.Held {
	return func(ctx context.Context, pulls []int) (string, error) {
		items, err := w.Reconciler.Unread(ctx, client.Repo)
		if held := items.Objections(pulls...); len(held) > 0 {
			return gather.HeldBy(held[0]), err
		}
		return "", err
	}
}

// finishHeld completes a record job that has stopped at a merge with an unread revocation. The next job is queued once
// the revocation has been read.
func (w *recordWorker) finishHeld(ctx context.Context, client *repository.Client, job *river.Job[RecordArgs], records []record.Merge, pull int) error {
	err := finish(ctx, w.DB, job, func(tx *sql.Tx) error {
		if len(records) == 0 { // reconciling the branch would queue this job again at once
			return nil
		}
		return w.recorded(ctx, tx, job.Args, records)
	})
	if err != nil {
		return err
	}
	// The revocation may have been read while this job ran, and the next job was then dropped as a duplicate.
	if items, err := w.Reconciler.Unread(ctx, client.Repo); err != nil || len(items.Objections(pull)) > 0 {
		return err
	}
	return w.Queue.Raise(ctx, client.Repo, hosting.BranchOf(job.Args.Branch))
}
