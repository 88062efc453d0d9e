package publish

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// QueueStatuses has, by name, the apply statuses that chant has set on a merge queue's commit. The first succeeds only so
// that the queue can merge. After the merge they mirror those of the pull request, until an apply sets its own.
type QueueStatuses map[string][]forges.Status

// QueueStatusesFact stores a commit's QueueStatuses.
func QueueStatusesFact(sha string) hosting.Fact[QueueStatuses] {
	return hosting.NewFact[QueueStatuses]("status", sha, "queued")
}

// SetQueueStatuses sets those of the statuses that no apply has set. It stores each first, so that a crash cannot leave one
// that is never updated.
func (w Writer) SetQueueStatuses(ctx context.Context, client *repository.Client, sha string, known QueueStatuses, want func(name string) pullview.Status) (err error) {
	for _, name := range slices.Sorted(maps.Keys(known)) {
		s := want(name)
		next := forges.Status{Context: name, State: forges.StatusState(s.State), Description: s.Description}
		own, readErr := hosting.LastStatusIn(ctx, w.Poster, client.Repo, sha, name, known[name])
		if readErr != nil || !own {
			err = errors.Join(err, readErr)
			continue
		}
		if !slices.Contains(known[name], next) {
			known[name] = append(known[name], next)
			if err := QueueStatusesFact(sha).Save(ctx, w.Facts, client.Repo, known); err != nil {
				return err
			}
		}
		err = errors.Join(err, w.Poster.Status(ctx, client, sha, next))
	}
	return err
}

// ResetLanded makes the apply statuses of a merge queue's commits pending once they are on the branch, because nothing is
// applied yet.
func (w Writer) ResetLanded(ctx context.Context, client *repository.Client, unrecorded map[string][]git.Commit) error {
	for _, c := range slices.Concat(slices.Collect(maps.Values(unrecorded))...) {
		known, err := QueueStatusesFact(c.SHA).Load(ctx, w.Facts, client.Repo)
		if err == nil && !known.Landed() {
			err = w.SetQueueStatuses(ctx, client, c.SHA, known, func(string) pullview.Status {
				return pullview.Status{Stage: project.StageApply, State: note.Pending, Description: mergestatus.Recording}
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Landed reports whether every status has been updated since the merge.
func (s QueueStatuses) Landed() bool {
	return !slices.ContainsFunc(slices.Collect(maps.Values(s)), func(given []forges.Status) bool { return len(given) < 2 })
}

// ShowLanded gives a merge queue's commit the apply statuses of its merged pull request. A name that belongs to no
// environment of the branch gets the worst of them.
func (w Writer) ShowLanded(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View, before []pullview.PullState) error {
	known, err := QueueStatusesFact(change.MergeCommit).Load(ctx, w.Facts, client.Repo)
	if err != nil || len(known) == 0 || len(views) == 0 {
		return err
	}
	var places []place
	byName := map[string]pullview.Status{}
	for _, v := range views {
		if len(v.Statuses) > 0 {
			places = append(places, v.At)
			byName[v.At.Context(project.StageApply)] = v.Statuses[0]
		}
	}
	combined, ok := pullview.CombinedStatus(project.StageApply, views, before, note.Pull{})
	return w.SetQueueStatuses(ctx, client, change.MergeCommit, known, func(name string) pullview.Status {
		if ok && w.HasCombinedStatus(views[0].At) && name == (place{}).Context(project.StageApply) {
			return combined
		}
		if s, found := byName[name]; found {
			return s
		}
		return worstStatus(places, func(at place) pullview.Status { return byName[at.Context(project.StageApply)] })
	})
}

// InQueue is the description of the statuses on a merge queue's commit.
const InQueue = "in the merge queue: planned again once merged and green, and applied only if approved"
