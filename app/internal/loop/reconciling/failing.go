package reconciling

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// StorePullTrouble shows operators that a waiting merge cannot be reconciled. It uses only the database, because the forge
// may be the cause.
func StorePullTrouble(ctx context.Context, r *Reconciler, client *repository.Client, number int, t mergestatus.Trouble) error {
	waits, waitsErr := pullview.UnappliedFact(number).Load(ctx, r.Facts, client.Repo)
	states, err := pullview.StatesFact(number).Load(ctx, r.Facts, client.Repo)
	if err := errors.Join(waitsErr, err); err != nil || len(waits) == 0 {
		return err
	}
	change := engine.Change{Number: number, Title: waits[0].Title}
	return r.write().SaveWaits(ctx, client, change, pullview.WaitViews(pullview.UnfinishedPlaces(states), t.Wait()), false)
}

// PullFailed shows that a pull request cannot be reconciled. It reads neither git nor the ledger, which may be the cause.
func PullFailed(ctx context.Context, r *Reconciler, client *repository.Client, number int, t mergestatus.Trouble) error {
	change, err := client.Forge.Change(ctx, client.Repo, number)
	if err != nil || change.State == engine.Closed {
		return err
	}
	states, err := pullview.StatesFact(number).Load(ctx, r.Facts, client.Repo)
	if err != nil {
		return err
	}
	if len(states) == 0 && change.BaseBranch == client.DefaultBranch { // nothing is stored yet: assume the default
		states = []pullview.PullState{{Env: r.DefaultEnv}}
	}
	if change.State == engine.Merged {
		return r.showWait(ctx, client, change, states, t.Wait())
	}
	s := pullview.WaitStatus(t.Wait())
	s.Stage = project.StagePlan
	for _, state := range states {
		if at := pullview.PlaceOf(state); !state.Former && !at.Env.InCI() {
			err = errors.Join(err, r.write().SetPullStatus(ctx, client, change, at, s))
		}
	}
	return err
}

// showWait shows why a merged pull request waits, in the environments where it is unfinished, when its state cannot be
// derived.
func (r *Reconciler) showWait(ctx context.Context, client *repository.Client, change engine.Change, states []pullview.PullState, w mergestatus.Wait) error {
	plans, err := r.Store.Planned(ctx, client.Repo, change.Number, change.Head, change.BaseBranch)
	if err != nil {
		return err
	}
	var views []pullview.View
	for _, v := range pullview.WaitViews(pullview.UnfinishedPlaces(states), w) {
		plan, found := hosting.PlanAt(plans, v.At)
		if found && plan.Report.Status != report.Nothing {
			v = v.WithPlan(plan, r.Reader().PlanNote(client.Repo, change, guards.Policy{}, plan))
		}
		views = append(views, v)
	}
	return errors.Join(r.write().Publish(ctx, client, change, views, states, false), r.write().SaveWaits(ctx, client, change, views, false))
}
