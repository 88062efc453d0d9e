package reconciling

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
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
		if q.Job.owns(v.at.Env.Name, v.at.Member) {
			reply.WriteString(note.Explain(v.note, q.cmd.Member) + "\n")
		}
	}
	return answer{reply: cmp.Or(reply.String()+more, "Nothing is waiting for approval.\n"), rule: "explain"}, unlessGone(err)
}

func (q *request) explainCommit(ctx context.Context) (views []view, more string, err error) {
	views = progressViews(q.ofJobs(q.places), project.StageApply, "", "a CI job applies this environment; see the commit's status")
	runs, err := q.newestRuns(ctx)
	for _, run := range runs {
		views = append(views, q.runView(q.client.Repo, place{Env: run.Apply.Policy.Env, Member: run.Apply.Member}, run.Apply.Policy, run))
	}
	return views, "", err
}

// explainPull also has the pull request reconciled, so that its note is no older than the reply.
func (q *request) explainPull(ctx context.Context) (views []view, more string, err error) {
	if views, err = q.currentViews(ctx); err != nil {
		return nil, "", err
	}
	if q.change.State == engine.Merged && slices.ContainsFunc(views, func(v view) bool { return v.note.Blocked != "" }) {
		if more, err = q.explainMerge(ctx, q.client, q.change); err != nil {
			return nil, "", err
		}
	}
	before, err := PullStates(ctx, q.Poster.Posts, q.client.Repo, q.change.Number)
	return withFormer(views, before, q.change), more, errors.Join(err, q.raise(ctx, q.client.Repo, PullOf(q.change.Number)))
}

// currentViews derives the state of the pull request without queueing anything.
func (q *request) currentViews(ctx context.Context) ([]view, error) {
	if q.change.State == engine.Closed {
		return q.closedViews(ctx, q.client, q.change)
	}
	tip, err := q.client.TipOf(ctx, q.branch)
	switch {
	case err != nil:
		return nil, err
	case q.change.State == engine.Merged:
		return q.mergedViews(ctx, q.client, q.change, tip)
	case q.Job != nil:
		description, err := postedStatus(ctx, q.client, q.change.Head, q.places[0], project.StagePlan)
		return progressViews(q.own(), project.StagePlan, "", cmp.Or(description, "the head is not planned yet")), err
	}
	plans, unplanned, err := q.plansOf(ctx, q.client, q.change, tip)
	if err != nil {
		return nil, err
	}
	if len(plans) > 0 && len(unplanned) == 0 {
		return q.openViews(ctx, q.client, q.change, tip, plans)
	}
	why, err := q.planHeld(ctx, q.client, q.change, q.base)
	if err != nil {
		return nil, err
	}
	if len(plans) == 0 {
		return q.unplannedViews(ctx, q.client, q.change, q.base, tip, why)
	}
	pending, err := q.pendingViews(ctx, q.client, q.change, unplanned, tip, why)
	if err != nil {
		return nil, err
	}
	return q.openViews(ctx, q.client, q.change, tip, plans, pending...)
}

// postedStatus returns the description of a status, which is all that a job knows of an earlier one. It is "" if there is none.
func postedStatus(ctx context.Context, client *repository.Client, sha string, at place, stageName string) (string, error) {
	s, err := client.Forge.Status(ctx, client.Repo, sha, note.Context(at.Context(stageName)))
	if posting.IsRejection(err) {
		return "", nil
	}
	return s.Description, err
}
