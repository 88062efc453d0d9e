package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// inQueue is true of whatever a merge queue merges.
const inQueue = "in the merge queue: planned again once merged and green, and applied only if approved"

// MergeQueue sets the statuses that a merge queue or train waits for. They succeed at once, because
// a queue admits only pull requests whose own statuses did, and nothing applies because of them.
func (r *Reconciler) MergeQueue(ctx context.Context, client *repository.Client, sha string) error {
	changes, err := client.Forge.ChangesOfCommit(ctx, client.Repo, sha)
	if err != nil {
		return fmt.Errorf("reading the pull requests of the queued commit %s: %w", project.Short(sha), err)
	}
	for _, c := range changes {
		if c.State == engine.Open && c.Head == sha { // a payload must not make a waiting plan succeed
			return r.raise(ctx, client.Repo, PullOf(c.Number))
		}
	}
	queued := status{project.StagePlan, note.Success, inQueue}
	if r.Job != nil {
		r.Job.logf("%s", inQueue)
		_, at, err := r.jobPlace(ctx, client)
		if err != nil {
			return err
		}
		return r.setStatuses(ctx, client, sha, []place{at}, queued)
	}
	// The forge does not say which branch the queue merges into.
	b, tip, err := client.BoundNow(ctx, client.DefaultBranch)
	if err != nil || queueOutsideChant(ctx, client, tip, sha) {
		return unlessGone(err)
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
	err = errors.Join(r.setStatuses(ctx, client, sha, places, queued), r.passQueuedApplies(ctx, client, sha, places, landed))
	if !landed {
		r.showQueueCheck(ctx, client, sha)
	}
	return err
}

// passQueuedApplies sets the apply statuses, which succeed on an open pull request too, so a team may require
// them. A job sets none there. A commit that has landed must not get them.
func (r *Reconciler) passQueuedApplies(ctx context.Context, client *repository.Client, sha string, places []place, landed bool) error {
	known, err := posting.Load[standIns](ctx, r.Poster.Posts, client.Repo, standInsTarget(sha))
	if err != nil || landed || len(known) > 0 && known.landed() {
		return err
	}
	first := len(known) == 0
	wanted := standIns{}
	for _, at := range places {
		tip, err := client.TipOf(ctx, cmp.Or(at.Env.Branch, client.DefaultBranch))
		if unlessGone(err) != nil {
			return err
		}
		if onBranch, _ := client.Clone.IsAncestor(ctx, sha, tip); onBranch { // it fails for a commit that is not fetched
			return nil
		}
		name := at.Context(project.StageApply)
		wanted[name] = known[name]
	}
	if err := r.setStandIns(ctx, client, sha, wanted, func(string) status { return status{project.StageApply, note.Success, inQueue} }); err != nil || !first {
		return err
	}
	return r.raise(ctx, client.Repo, BranchOf(client.DefaultBranch)) // it may have landed meanwhile
}
