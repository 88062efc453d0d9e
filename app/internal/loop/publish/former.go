package publish

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// ShowFormerNames updates the apply statuses that a merged pull request has from before its branch's environments
// changed. A status cannot be deleted, so each shows the worst of the present ones.
func (w Writer) ShowFormerNames(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View, before []pullview.PullState) error {
	if pullview.FormOf(views, before).Statuses && w.Job == nil { // setting the combined status updates these too
		return nil
	}
	hadCombined, combinedErr := hosting.StatusPosted(ctx, w.Poster, client.Repo, change.Head, place{}.Context(project.StageApply))
	posted, err := claimsFact(change.Head).Load(ctx, w.Facts, client.Repo)
	if err := errors.Join(combinedErr, err); err != nil {
		return err
	}
	claimAt := func(at place) Claim { return posted[at.Context(project.StageApply)][change.Number] }
	former := pullview.UnsettledPlaces(before)
	present := map[string][]place{}
	known := map[string]pullview.Status{}
	for _, v := range views {
		if v.Finalized || v.Former || len(v.Statuses) == 0 {
			continue
		}
		present[v.At.Project] = append(present[v.At.Project], v.At)
		known[v.At.Context(project.StageApply)] = v.Statuses[0]
	}
	for _, v := range views {
		other := v.At
		other.WithEnv = !other.WithEnv
		if claimAt(other).Merged && claimAt(other).State != note.Success {
			former = append(former, other)
		}
	}
	for _, places := range present {
		if places[0].WithEnv && (hadCombined && places[0].Project == "" || hadOneEnv(ctx, client, change)) {
			former = append(former, pullview.CombinedPlace(places[0]))
		}
	}
	for _, at := range former {
		inUse := slices.ContainsFunc(views, func(v pullview.View) bool { return v.At.Context(project.StageApply) == at.Context(project.StageApply) })
		if inUse || len(present[at.Project]) == 0 && claimAt(at).State != note.Pending {
			continue
		}
		worst := worstStatus(present[at.Project], func(at place) pullview.Status { return known[at.Context(project.StageApply)] })
		worst.Stage = project.StageApply
		err = errors.Join(err, w.SetPullStatus(ctx, client, change, at, worst))
	}
	return err
}

// hadOneEnv reports whether a merged pull request was planned when statuses did not name their environment.
func hadOneEnv(ctx context.Context, client *repository.Client, change engine.Change) bool {
	if change.ForkPoint == "" {
		return false
	}
	d, err := client.Declaration(ctx, change.ForkPoint)
	if errors.Is(err, project.ErrNoDeclaration) { // the pull request that added the declaration began with the default name
		added, _ := repository.Declared(ctx, client.Clone, change.Head)
		return added
	}
	return err == nil && !project.SharedBranch(d.EnvsOf(change.BaseBranch, ""))
}

// EndPlanning replaces the plan statuses that said "queued" or "running" when a pull request was merged.
func (w Writer) EndPlanning(ctx context.Context, client *repository.Client, change engine.Change, before []pullview.PullState) (err error) {
	s := pullview.Status{Stage: project.StagePlan, State: note.Success, Description: "merged before its plan was ready; see the status of its apply"}
	for _, state := range before {
		if state.Planning && state.Head == change.Head {
			at := pullview.PlaceOf(state)
			err = errors.Join(err, w.SetPullStatus(ctx, client, change, at, s), w.SetPullStatus(ctx, client, change, pullview.CombinedPlace(at), s))
		}
	}
	return err
}
