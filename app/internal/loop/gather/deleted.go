package gather

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// deletedViews ends a merge in the environments that were deleted while it waited. present are the views of all others.
func (r Reader) deletedViews(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, change engine.Change, present []pullview.View) (views []pullview.View, _ error) {
	if slices.ContainsFunc(present, func(v pullview.View) bool { return v.Predates }) { // a rename takes the merge over
		return nil, nil
	}
	states, err := pullview.StatesFact(change.Number).Load(ctx, r.Facts, client.Repo)
	if err != nil {
		return nil, err
	}
	for _, at := range pullview.UnsettledPlaces(states) {
		if slices.ContainsFunc(present, func(v pullview.View) bool { return v.At.Env.Name == at.Env.Name }) {
			continue
		}
		left, err := leftUnapplied(ctx, client, snap, change, at)
		if err != nil {
			return nil, err
		}
		if left {
			v := pullview.View{}.WithStanding(at, mergestatus.Abandoned(mergestatus.EnvDeleted(at.Env.Name)))
			v.Former = true
			views = append(views, v)
		}
	}
	return views, nil
}

// leftUnapplied reports whether an environment has recorded changes of a merge, and has not applied them.
func leftUnapplied(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, change engine.Change, at place) (bool, error) {
	m, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, change.MergeCommit)
	if err != nil || m == nil || m.PR == nil || *m.PR != change.Number || m.Status == string(report.Nothing) {
		return false, err
	}
	applied, err := client.AppliedWith(ctx, snap, change.BaseBranch, at.Project, at.Env.Name, change.MergeCommit)
	return applied == nil, err
}
