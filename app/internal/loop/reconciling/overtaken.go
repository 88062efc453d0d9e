package reconciling

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
)

func pendingTarget(at place) string { return "pending:" + at.Env.Name + ":" + at.Member }

// showResumed replaces the failure that an obstacle left on a commit. While the commit's changes
// wait, the status is pending, and the apply that includes them ends it.
func (r *Reconciler) showResumed(ctx context.Context, client *repository.Client, sha string, places []place, description string) error {
	for _, at := range places {
		posted, postedErr := applyState(ctx, client, sha, at)
		waits, err := awaitsApply(ctx, client, at, sha)
		if err := errors.Join(postedErr, err); err != nil {
			return err
		}
		if posted != note.Failure { // this place had no obstacle, or a run has reported since
			continue
		}
		s := status{project.StageApply, note.Success, description}
		if waits {
			s = status{project.StageApply, note.Pending, description + "; not applied yet"}
			err = r.trackPending(ctx, client, at, sha)
		}
		if err := errors.Join(err, r.setStatus(ctx, client, sha, at, s, "")); err != nil {
			return err
		}
	}
	return nil
}

// awaitsApply reports whether a place applies on merge, and has applied neither a commit nor a later one.
func awaitsApply(ctx context.Context, client *repository.Client, at place, sha string) (bool, error) {
	if !at.Env.ApplyOnMerge {
		return false, nil
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	applied, err := client.AppliedWith(ctx, snap, at.Env.Branch, at.Member, at.Env.Name, sha)
	return applied == nil, err
}

func (r *Reconciler) trackPending(ctx context.Context, client *repository.Client, at place, sha string) error {
	tracked, err := posting.Load[[]string](ctx, r.Poster.Posts, client.Repo, pendingTarget(at))
	if err != nil {
		return err
	}
	return posting.Save(ctx, r.Poster.Posts, client.Repo, pendingTarget(at), lists.Union(tracked, []string{sha}))
}

// showRuns shows the newest run on its commit, those that it overlaps on theirs, and the standing of each merge
// that they have overtaken. due is the commit whose apply is due, or "".
func (r *Reconciler) showRuns(ctx context.Context, client *repository.Client, at place, newest Run, due string, running []Run) error {
	facts, err := r.readCommits(ctx, client, at, newest, due, running)
	if err != nil {
		return err
	}
	statuses, tracked := facts.Statuses()
	for _, commit := range slices.Sorted(maps.Keys(statuses)) {
		s := statuses[commit]
		err = errors.Join(err, r.setStatus(ctx, client, commit, at, status{project.StageApply, s.Outcome, s.Summary}, s.URL))
	}
	if err != nil || slices.Equal(facts.Tracked, tracked) {
		return err
	}
	return posting.Save(ctx, r.Poster.Posts, client.Repo, pendingTarget(at), tracked)
}
