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
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// continued names no commit, so that it is posted only once.
const continued = "continued by the apply of a later commit"

func includedIn(commit string) status {
	return status{project.StageApply, note.Success, "included in the apply of " + project.Short(commit)}
}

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

// endOvertaken tracks the commits whose status is pending or failed, and updates it once a later commit has a run.
// shown has the statuses that were just posted.
func (r *Reconciler) endOvertaken(ctx context.Context, client *repository.Client, at place, run Run, shown map[string]status) error {
	target, head := pendingTarget(at), run.Apply.Report.Head
	before, err := posting.Load[[]string](ctx, r.Poster.Posts, client.Repo, target)
	var line []git.Commit
	if err == nil && len(lists.Without(before, slices.Collect(maps.Keys(shown)))) > 0 {
		line, err = mainlineAt(client, nil, at).Of(ctx, at.Env.Branch)
	}
	updates, pending := overtaken(before, shown, head, line)
	for _, commit := range slices.Sorted(maps.Keys(updates)) {
		url := ""
		if updates[commit].state == note.Success {
			url = r.pageURL("runs", run.ID)
		}
		err = errors.Join(err, r.setStatus(ctx, client, commit, at, updates[commit], url))
	}
	if err != nil || slices.Equal(before, pending) {
		return err
	}
	return posting.Save(ctx, r.Poster.Posts, client.Repo, target, pending)
}

// overtaken returns the new statuses of the tracked commits that head includes, and the commits to track from now on.
// A commit that is newer than head still waits for its own run.
func overtaken(tracked []string, shown map[string]status, head string, line []git.Commit) (updates map[string]status, pending []string) {
	updates = map[string]status{}
	current := slices.Sorted(maps.Keys(shown))
	for _, commit := range lists.Without(tracked, current) {
		switch older := repository.Older(line, commit, head); {
		case older && shown[head].state == note.Success:
			updates[commit] = includedIn(head)
		case older:
			updates[commit], pending = status{project.StageApply, note.Pending, continued}, append(pending, commit)
		case repository.IndexOf(line, commit) >= 0:
			pending = append(pending, commit)
		}
	}
	return updates, append(pending, slices.DeleteFunc(current, func(commit string) bool { return shown[commit].state == note.Success })...)
}
