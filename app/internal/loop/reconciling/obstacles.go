package reconciling

import (
	"cmp"
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// saveObstacle stores an obstacle, and returns the previous one.
func (r *Reconciler) saveObstacle(ctx context.Context, client *repository.Client, fact hosting.Fact[gather.Obstacle], o gather.Obstacle) (gather.Obstacle, error) {
	was, err := r.Reader().ObstacleAt(ctx, client, fact)
	if err != nil || was.Same(o) && o.Rejected == nil {
		return was, err
	}
	return was, fact.Save(ctx, r.Facts, client.Repo, o)
}

// Ticked stores which commits have failed checks or a rejected green tag, and has the branch reconciled if that changed.
func (r *Reconciler) Ticked(ctx context.Context, client *repository.Client, branch string, judged []recording.Judged) error {
	var errs []error
	changed := false
	for _, j := range judged {
		now := gather.Obstacle{Failed: j.Failed, Rejected: gather.RejectionOf(j.Rejected)}
		if j.Revoked {
			now = gather.Obstacle{Revoked: true}
		}
		was, err := r.saveObstacle(ctx, client, gather.TickFact(j.Commit), now)
		changed = changed || j.Tag != nil || !was.Same(now)
		switch {
		case err != nil:
		case now.Rejected != nil && was.Rejected == nil:
			err = r.showRejected(ctx, client, j.Commit, branch, now.Rejected)
		case now.Rejected == nil && was.Rejected != nil && j.Tag != nil && !j.Revoked:
			err = r.showTagged(ctx, client, j.Commit, branch)
		}
		errs = append(errs, err)
	}
	if changed {
		errs = append(errs, r.Wake(ctx, client.Repo, branch))
	}
	return errors.Join(errs...)
}

func (r *Reconciler) showRejected(ctx context.Context, client *repository.Client, sha, branch string, why *gather.Rejection) error {
	_, places, err := r.PlacesOf(ctx, client, branch)
	return errors.Join(err, r.write().SetStatuses(ctx, client, sha, places, pullview.Status{Stage: project.StageApply, State: note.Failure, Description: gather.BlockedByPush(why).Description}))
}

func (r *Reconciler) showTagged(ctx context.Context, client *repository.Client, sha, branch string) error {
	_, places, err := r.PlacesOf(ctx, client, branch)
	return errors.Join(err, r.showResumed(ctx, client, sha, places, "the green tag was pushed"))
}

// PushRejected reports that a stage could not push the ledger or a lease, on the commit
// and on its pull request. An empty sha means the tip of the branch.
func (r *Reconciler) PushRejected(ctx context.Context, client *repository.Client, sha, branch, stageName string, rejected *git.Rejected) error {
	return r.showStopped(ctx, client, sha, branch, stageName, gather.RejectionOf(rejected))
}

func (r *Reconciler) showStopped(ctx context.Context, client *repository.Client, sha, branch, stageName string, why *gather.Rejection) error {
	tip, err := client.TipOf(ctx, branch)
	if err != nil {
		return hosting.UnlessGone(err)
	}
	sha = cmp.Or(sha, tip)
	snap, err := client.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	o := gather.Obstacle{Rejected: why, Ledger: snap.Tip()}
	was, err := r.saveObstacle(ctx, client, gather.RejectedFact(branch), o)
	if err == nil && !was.Same(o) { // wake the merges too: the branch's own job may be stuck
		err = errors.Join(r.Wake(ctx, client.Repo, branch), r.WakeMerges(ctx, client.Repo, branch))
	}
	if err != nil {
		return err
	}
	if stageName == gather.StageRecord {
		if err := r.saveTrouble(ctx, client, branch, sha); err != nil {
			return err
		}
	}
	return r.showRejected(ctx, client, sha, branch, o.Rejected)
}

// showUnreadHold reports whether a due apply waits for a comment that cannot be read, and says so in the commit's status.
func (r *Reconciler) showUnreadHold(ctx context.Context, client *repository.Client, at place, commit string) (bool, error) {
	b, err := r.Reader().HeldUnread(ctx, client, at)
	if err != nil || b.Reason == "" {
		return false, err
	}
	return true, r.write().SetStatus(ctx, client, commit, at, pullview.WaitStatus(b), "")
}
