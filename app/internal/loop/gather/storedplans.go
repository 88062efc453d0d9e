package gather

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// PlansOf returns the valid plans of a head, and the environments and projects that lack one. Where one job plans all
// environments, it returns no plans unless they are complete.
func (r Reader) PlansOf(ctx context.Context, client *repository.Client, change engine.Change, tip string) (plans []hosting.Plan, unplanned []repository.StatusPlace, err error) {
	plans, err = r.Store.Planned(ctx, client.Repo, change.Number, change.Head, change.BaseBranch)
	if err == nil && len(plans) > 0 {
		plans, err = r.withoutRetired(ctx, client.Repo, change.Number, plans)
	}
	atOnce := !r.Queue.ByEnv()
	if err != nil || atOnce && len(plans) == 0 {
		return nil, nil, err
	}
	b, err := client.BoundAt(ctx, tip)
	if repository.ForUser(err) != nil {
		if atOnce {
			return plans, nil, nil // the note reports it
		}
		b, err = r.boundOfHead(ctx, client, change, tip)
	}
	if err != nil {
		return nil, nil, err
	}
	unplanned = slices.DeleteFunc(r.OfServer(b.Places(change.BaseBranch, r.DefaultEnv)), func(at place) bool {
		return slices.ContainsFunc(plans, func(p hosting.Plan) bool {
			return p.Env == at.Env.Name || atOnce && p.BaseTip == tip && hosting.IsEmptyPlan(p)
		})
	})
	if atOnce && len(unplanned) > 0 {
		return nil, nil, nil
	}
	return plans, unplanned, nil
}

// boundOfHead returns the declaration that a pull request is planned with, where its base has no valid one.
// If that gives the server no environment, the default one gets an empty plan.
func (r Reader) boundOfHead(ctx context.Context, client *repository.Client, change engine.Change, tip string) (repository.Bound, error) {
	if err := client.FetchHead(ctx, change.Number, change.Head); err != nil {
		return repository.Bound{}, err
	}
	b, err := planning.PullInput{Client: client, Head: change.Head, BaseTip: tip}.Bound(ctx)
	if err == nil && !slices.ContainsFunc(b.EnvsOf(change.BaseBranch, r.DefaultEnv), func(env project.Env) bool { return !env.InCI() }) {
		return repository.Undeclared(), nil
	}
	return b, err
}

// NeedsPlan reports whether a requested plan has yet to be made, in OnlyEnv if that is set.
func (r Reader) NeedsPlan(ctx context.Context, client *repository.Client, change engine.Change, tip string, request hosting.PlanRequest) (bool, error) {
	plans, unplanned, err := r.PlansOf(ctx, client, change, tip)
	if r.OnlyEnv == "" {
		return !hosting.IsSatisfied(request, plans), err
	}
	plans = slices.DeleteFunc(plans, func(p hosting.Plan) bool { return p.Env != r.OnlyEnv })
	outdated := len(plans) > 0 && !hosting.IsSatisfied(request, plans)
	return len(unplanned) > 0 || outdated, err
}
