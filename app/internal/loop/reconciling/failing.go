package reconciling

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// The kinds of job that a merge can wait for, besides those of the stages.
const (
	JobSettle = "settle"
	JobTick   = "tick"
)

// TroubleTarget is the key that a branch's job stores its trouble under. Only an apply has a member,
// and only the job of one environment has an env.
func TroubleTarget(kind, branch, env, member string) string {
	return "job:" + kind + ":" + branch + ":" + env + ":" + member
}

// troubles reads those of the jobs that the merge can wait for.
func (m *merge) troubles(ctx context.Context) (all standing.Troubles, err error) {
	read := func(kind, env, member string) waiting.Trouble {
		t, loadErr := posting.Load[waiting.Trouble](ctx, m.Poster.Posts, m.client.Repo, TroubleTarget(kind, m.change.BaseBranch, env, member))
		err = errors.Join(err, loadErr)
		return t
	}
	recordEnv := ""
	if m.byEnv() != nil {
		recordEnv = m.at.Env.Name
	}
	all.Record = read(StageRecord, recordEnv, "")
	all.Reconcile = read(JobSettle, "", "")
	all.Tick = read(JobTick, "", "")
	all.Apply = read(project.StageApply, m.at.Env.Name, m.at.Member)
	return all, err
}

// endApplyTrouble ends the trouble of the job whose apply has started.
func (r *Reconciler) endApplyTrouble(ctx context.Context, repo engine.Repo, a *applying.Apply) error {
	target := TroubleTarget(project.StageApply, a.Branch, a.Report.Env, a.Member)
	t, err := posting.Load[waiting.Trouble](ctx, r.Poster.Posts, repo, target)
	if err != nil || t.Kind == "" {
		return err
	}
	return posting.Save(ctx, r.Poster.Posts, repo, target, waiting.Trouble{})
}

// StorePullTrouble tells operators that a waiting merge cannot be reconciled. It needs only the
// database, because the forge may be the cause.
func StorePullTrouble(ctx context.Context, r *Reconciler, client *repository.Client, number int, t waiting.Trouble) error {
	waits, waitsErr := posting.Load[[]Unapplied](ctx, r.Poster.Posts, client.Repo, UnappliedTarget(number))
	states, err := PullStates(ctx, r.Poster.Posts, client.Repo, number)
	if err := errors.Join(waitsErr, err); err != nil || len(waits) == 0 {
		return err
	}
	change := engine.Change{Number: number, Title: waits[0].Title}
	return r.saveWaits(ctx, client, change, waitViews(unfinishedPlaces(states), t.Wait()), false)
}

func unfinishedPlaces(states []PullState) (places []place) {
	for _, state := range states {
		if !state.finished() && !state.Former {
			places = append(places, state.place())
		}
	}
	return places
}

// PullFailed shows that a pull request cannot be reconciled. It reads neither git nor the ledger, which may be the cause.
func PullFailed(ctx context.Context, r *Reconciler, client *repository.Client, number int, t waiting.Trouble) error {
	change, err := client.Forge.Change(ctx, client.Repo, number)
	if err != nil || change.State == engine.Closed {
		return err
	}
	states, err := PullStates(ctx, r.Poster.Posts, client.Repo, number)
	if err != nil {
		return err
	}
	if len(states) == 0 && change.BaseBranch == client.DefaultBranch { // it has never been read
		states = []PullState{{Env: r.DefaultEnv}}
	}
	if change.State == engine.Merged {
		return r.showUnread(ctx, client, change, states, t.Wait())
	}
	s := waitStatus(t.Wait())
	s.stage = project.StagePlan
	for _, state := range states {
		if at := state.place(); !state.Former && !at.Env.InCI() {
			err = errors.Join(err, r.setPullStatus(ctx, client, change, at, s))
		}
	}
	return err
}

// showUnread shows a wait in the unfinished places of a merged pull request whose state cannot be derived.
func (r *Reconciler) showUnread(ctx context.Context, client *repository.Client, change engine.Change, states []PullState, w waiting.Wait) error {
	plans, err := r.Store.Planned(ctx, client.Repo, change.Number, change.Head, change.BaseBranch)
	if err != nil {
		return err
	}
	var views []view
	for _, v := range waitViews(unfinishedPlaces(states), w) {
		plan, found := planAt(plans, v.at)
		if found && plan.Report.Status != report.Nothing {
			v = v.withPlan(plan, r.planNote(client.Repo, change, gating.Policy{}, plan))
		}
		views = append(views, v)
	}
	return errors.Join(r.publish(ctx, client, change, views, states, false), r.saveWaits(ctx, client, change, views, false))
}

// showMerged replaces the successful apply status from before the merge, in the places that have no view.
func (r *Reconciler) showMerged(ctx context.Context, client *repository.Client, change engine.Change, views []view, before []PullState) (err error) {
	s := status{project.StageApply, note.Pending, "merged; its state could not be read yet, retrying"}
	for _, state := range before {
		if !state.Closed && !state.Former && !slices.ContainsFunc(views, func(v view) bool { return v.isAt(state.Env, state.Member) }) {
			err = errors.Join(err, r.setPullStatus(ctx, client, change, state.place(), s))
		}
	}
	return err
}
