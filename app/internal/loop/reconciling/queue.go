package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// MergeQueue sets the statuses that a merge queue or train waits for. They succeed at once, because
// a queue admits only pull requests whose own statuses did, and nothing applies because of them.
func (r *Reconciler) MergeQueue(ctx context.Context, client *repository.Client, sha string) error {
	changes, err := client.Forge.ChangesOfCommit(ctx, client.Repo, sha)
	if err != nil {
		return fmt.Errorf("reading the pull requests of the queued commit %s: %w", project.Short(sha), err)
	}
	for _, c := range changes {
		if c.State == engine.Open && c.Head == sha { // a webhook must not make the status of a waiting plan succeed
			return r.Queue.Raise(ctx, client.Repo, hosting.PullOf(c.Number))
		}
	}
	queued := pullview.Status{Stage: project.StagePlan, State: note.Success, Description: publish.InQueue}
	if r.Job != nil {
		r.Job.Logf("%s", publish.InQueue)
		_, at, err := r.JobPlace(ctx, client)
		if err != nil {
			return err
		}
		return r.write().SetStatuses(ctx, client, sha, []place{at}, queued)
	}
	// The forge does not say which branch the queue merges into.
	b, tip, err := client.BoundNow(ctx, client.DefaultBranch)
	if err != nil || queueOutsideChant(ctx, client, tip, sha) {
		return hosting.UnlessGone(err)
	}
	places := b.Places(client.DefaultBranch, r.DefaultEnv)
	for _, env := range b.Envs(r.DefaultEnv) {
		for _, at := range b.Places(cmp.Or(env.Branch, client.DefaultBranch), r.DefaultEnv) {
			if !slices.ContainsFunc(places, func(p place) bool { return p.Context(project.StagePlan) == at.Context(project.StagePlan) }) {
				places = append(places, at)
			}
		}
	}
	landed := slices.ContainsFunc(changes, func(c engine.Change) bool { return c.State == engine.Merged })
	err = errors.Join(r.write().SetStatuses(ctx, client, sha, places, queued), r.passQueuedApplies(ctx, client, sha, places, landed))
	if !landed {
		r.write().ShowQueueCheck(ctx, client, sha)
	}
	return err
}

// passQueuedApplies sets successful apply statuses on a merge queue's commit, because a branch protection may require them.
// A commit that is already on its branch must not get them.
func (r *Reconciler) passQueuedApplies(ctx context.Context, client *repository.Client, sha string, places []place, landed bool) error {
	known, err := publish.QueueStatusesFact(sha).Load(ctx, r.Facts, client.Repo)
	if err != nil || landed || len(known) > 0 && known.Landed() {
		return err
	}
	first := len(known) == 0
	wanted := publish.QueueStatuses{}
	for _, at := range places {
		tip, err := client.TipOf(ctx, cmp.Or(at.Env.Branch, client.DefaultBranch))
		if hosting.UnlessGone(err) != nil {
			return err
		}
		if onBranch, _ := client.Clone.IsAncestor(ctx, sha, tip); onBranch { // it fails for a commit that is not fetched
			return nil
		}
		name := r.StatusName(at, project.StageApply)
		wanted[name] = known[name]
	}
	if err := r.write().SetQueueStatuses(ctx, client, sha, wanted, func(string) pullview.Status {
		return pullview.Status{Stage: project.StageApply, State: note.Success, Description: publish.InQueue}
	}); err != nil || !first {
		return err
	}
	return r.Queue.Raise(ctx, client.Repo, hosting.BranchOf(client.DefaultBranch)) // it may have been merged meanwhile
}
