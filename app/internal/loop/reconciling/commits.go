package reconciling

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// showResumed replaces the failed status of a commit once its cause has ended. The new status is pending until an apply
// includes the commit.
func (r *Reconciler) showResumed(ctx context.Context, client *repository.Client, sha string, places []place, description string) error {
	for _, at := range places {
		posted, postedErr := r.write().ApplyState(ctx, client, sha, at)
		waits, err := awaitsApply(ctx, client, at, sha)
		if err := errors.Join(postedErr, err); err != nil {
			return err
		}
		if posted != note.Failure { // the status did not fail, or a run has replaced it
			continue
		}
		s := pullview.Status{Stage: project.StageApply, State: note.Success, Description: description}
		if waits {
			s = pullview.Status{Stage: project.StageApply, State: note.Pending, Description: description + "; not applied yet"}
			err = r.write().Track(ctx, client, at, sha)
		}
		if err := errors.Join(err, r.write().SetStatus(ctx, client, sha, at, s, "")); err != nil {
			return err
		}
	}
	return nil
}

// awaitsApply reports whether an environment applies on merge, and has applied neither a commit nor a later one.
func awaitsApply(ctx context.Context, client *repository.Client, at place, sha string) (bool, error) {
	if !at.Env.ApplyOnMerge {
		return false, nil
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	applied, err := client.AppliedWith(ctx, snap, at.Env.Branch, at.Project, at.Env.Name, sha)
	return applied == nil, err
}

// showRuns sets the apply statuses of a branch's commits: those of the newest and the running applies, and those of earlier
// merges that they include. due is the commit whose apply is due, or "".
func (r *Reconciler) showRuns(ctx context.Context, client *repository.Client, at place, newest hosting.Run, due string, running []hosting.Run) error {
	facts, err := r.Reader().ReadCommits(ctx, client, at, newest, due, running)
	if err != nil {
		return err
	}
	statuses, tracked := facts.Statuses()
	for _, commit := range slices.Sorted(maps.Keys(statuses)) {
		s := statuses[commit]
		err = errors.Join(err, r.write().SetStatus(ctx, client, commit, at, pullview.Status{Stage: project.StageApply, State: s.Outcome, Description: s.Summary}, s.URL))
	}
	if err != nil || slices.Equal(facts.Tracked, tracked) {
		return err
	}
	return pullview.PendingFact(at).Save(ctx, r.Facts, client.Repo, tracked)
}

// storePushes stores the state of each directly pushed commit, because it has no pull request whose reconciliation would.
func (r *Reconciler) storePushes(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, b repository.Bound, branch, tip string) error {
	entries, err := r.Reader().Pushes(ctx, client, snap, b, branch, tip)
	if err != nil {
		return err
	}
	return pullview.PushesFact(branch).SaveIfChanged(ctx, r.Facts, client.Repo, pullview.Standings{Branch: branch, Entries: entries})
}
