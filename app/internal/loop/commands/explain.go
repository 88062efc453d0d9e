package commands

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// explain renders the current state as a reply.
func (q *request) explain(ctx context.Context) (answer, error) {
	derive := q.explainPull
	if q.change.Number == 0 {
		derive = q.explainCommit
	}
	views, more, err := derive(ctx)
	var reply strings.Builder
	for _, v := range views {
		if q.Job.Owns(v.At.Env.Name, v.At.Project) {
			reply.WriteString(note.Explain(v.Note, q.cmd.Member) + "\n")
		}
	}
	return answer{reply: cmp.Or(reply.String()+more, "Nothing is waiting for approval.\n"), rule: "explain"}, hosting.UnlessGone(err)
}

func (q *request) explainCommit(ctx context.Context) (views []pullview.View, more string, err error) {
	views = pullview.ProgressViews(q.OfJobs(q.places), project.StageApply, "", "a CI job applies this environment; see the commit's status")
	runs, err := q.newestRuns(ctx, q.client, q.branch, q.places)
	for _, run := range runs {
		views = append(views, q.read().RunView(q.client.Repo, place{Env: run.Apply.Policy.Env, Project: run.Apply.Project}, run.Apply.Policy, run))
	}
	return views, "", err
}

// explainPull also has the pull request reconciled, so that its note is no older than the reply.
func (q *request) explainPull(ctx context.Context) (views []pullview.View, more string, err error) {
	views, err = q.currentViews(ctx)
	if err != nil {
		return nil, "", err
	}
	if q.change.State == engine.Merged && slices.ContainsFunc(views, func(v pullview.View) bool { return v.Note.Blocked != "" }) {
		more, err = q.read().ExplainMerge(ctx, q.client, q.change)
		if err != nil {
			return nil, "", err
		}
	}
	before, err := pullview.StatesFact(q.change.Number).Load(ctx, q.Facts, q.client.Repo)
	return pullview.WithFormer(views, before, q.change), more, errors.Join(err, q.Queue.Raise(ctx, q.client.Repo, hosting.PullOf(q.change.Number)))
}

// currentViews derives the state of the pull request without queueing anything.
func (q *request) currentViews(ctx context.Context) ([]pullview.View, error) {
	if q.change.State == engine.Closed {
		return q.read().ClosedViews(ctx, q.client, q.change)
	}
	tip, err := q.client.TipOf(ctx, q.branch)
	switch {
	case err != nil:
		return nil, err
	case q.change.State == engine.Merged:
		return q.read().MergedViews(ctx, q.client, q.change, tip)
	case q.Job != nil:
		description, err := gather.PostedStatus(ctx, q.client, q.change.Head, q.places[0], project.StagePlan)
		return pullview.ProgressViews(q.own(), project.StagePlan, "", cmp.Or(description, "the head is not planned yet")), err
	}
	plans, unplanned, err := q.read().PlansOf(ctx, q.client, q.change, tip)
	if err != nil {
		return nil, err
	}
	if len(plans) > 0 && len(unplanned) == 0 {
		return q.read().OpenViews(ctx, q.client, q.change, tip, plans)
	}
	why, err := q.read().PlanHeld(ctx, q.client, q.change, q.base)
	if err != nil {
		return nil, err
	}
	if len(plans) == 0 {
		return q.read().UnplannedViews(ctx, q.client, q.change, q.base, tip, why)
	}
	pending, err := q.read().PendingViews(ctx, q.client, q.change, unplanned, tip, why)
	if err != nil {
		return nil, err
	}
	return q.read().OpenViews(ctx, q.client, q.change, tip, plans, pending...)
}
