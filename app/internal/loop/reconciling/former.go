package reconciling

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// deletedViews ends a merge in the environments that were deleted while it waited. present are the views of all others.
func (r *Reconciler) deletedViews(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, change engine.Change, present []view) (views []view, _ error) {
	if slices.ContainsFunc(present, func(v view) bool { return v.predates }) { // a new name takes over what waits
		return nil, nil
	}
	states, err := PullStates(ctx, r.Poster.Posts, client.Repo, change.Number)
	if err != nil {
		return nil, err
	}
	for _, at := range unsettledPlaces(states) {
		if slices.ContainsFunc(present, func(v view) bool { return v.at.Env.Name == at.Env.Name }) {
			continue
		}
		left, err := leftUnapplied(ctx, client, snap, change, at)
		if err != nil {
			return nil, err
		}
		if left {
			v := view{}.withStanding(at, standing.Abandoned(waiting.EnvDeleted(at.Env.Name)))
			v.former = true
			views = append(views, v)
		}
	}
	return views, nil
}

// leftUnapplied reports whether a place has recorded changes of a merge, and has not applied them.
func leftUnapplied(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, change engine.Change, at place) (bool, error) {
	m, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Member), at.Env.Name, change.MergeCommit)
	if err != nil || m == nil || m.PR == nil || *m.PR != change.Number || m.Status == string(report.Nothing) {
		return false, err
	}
	applied, err := client.AppliedWith(ctx, snap, change.BaseBranch, at.Member, at.Env.Name, change.MergeCommit)
	return applied == nil, err
}

// unsettledPlaces returns the places in which a pull request has not reached a result of its own.
func unsettledPlaces(states []PullState) (places []place) {
	for _, state := range states {
		if state.Former || !state.finished() {
			places = append(places, state.place())
		}
	}
	return places
}

// showFormerNames updates the apply statuses that a merged pull request has from before its branch's environments
// changed. A status cannot be deleted, so each shows the worst of the present ones.
func (r *Reconciler) showFormerNames(ctx context.Context, client *repository.Client, change engine.Change, views []view, before []PullState) error {
	posted, err := posting.Load[claims](ctx, r.Poster.Posts, client.Repo, claimsTarget(change.Head))
	if err != nil {
		return err
	}
	claimAt := func(at place) claim { return posted[at.Context(project.StageApply)][change.Number] }
	former := unsettledPlaces(before)
	present, known := map[string][]place{}, map[string]status{}
	for _, v := range views {
		if v.frozen || v.former || len(v.statuses) == 0 {
			continue
		}
		present[v.at.Member] = append(present[v.at.Member], v.at)
		known[v.at.Context(project.StageApply)] = v.statuses[0]
	}
	for _, v := range views {
		other := v.at
		other.WithEnv = !other.WithEnv
		if claimAt(other).Merged && claimAt(other).State != note.Success {
			former = append(former, other)
		}
	}
	for _, places := range present {
		if places[0].WithEnv && hadOneEnv(ctx, client, change) {
			former = append(former, combinedPlace(places[0]))
		}
	}
	for _, at := range former {
		inUse := slices.ContainsFunc(views, func(v view) bool { return v.at.Context(project.StageApply) == at.Context(project.StageApply) })
		if inUse || len(present[at.Member]) == 0 && claimAt(at).State != note.Pending {
			continue
		}
		worst := worstStatus(present[at.Member], func(at place) status { return known[at.Context(project.StageApply)] })
		worst.stage = project.StageApply
		err = errors.Join(err, r.setPullStatus(ctx, client, change, at, worst))
	}
	return err
}

// hadOneEnv reports whether a merged pull request was planned when statuses did not name their environment.
func hadOneEnv(ctx context.Context, client *repository.Client, change engine.Change) bool {
	if change.ForkPoint == "" {
		return false
	}
	d, err := client.Declaration(ctx, change.ForkPoint)
	if errors.Is(err, project.ErrNoDeclaration) { // the one that added it started under the default environment
		added, _ := repository.Declared(ctx, client.Clone, change.Head)
		return added
	}
	return err == nil && !project.SharedBranch(d.EnvsOf(change.BaseBranch, ""))
}

// endPlanning replaces the plan statuses that said "queued" or "running" when a pull request was merged.
func (r *Reconciler) endPlanning(ctx context.Context, client *repository.Client, change engine.Change, before []PullState) (err error) {
	s := status{project.StagePlan, note.Success, "merged before its plan was ready; see the status of its apply"}
	for _, state := range before {
		if state.Planning && state.Head == change.Head {
			at := state.place()
			err = errors.Join(err, r.setPullStatus(ctx, client, change, at, s), r.setPullStatus(ctx, client, change, combinedPlace(at), s))
		}
	}
	return err
}
