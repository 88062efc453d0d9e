package commands

import (
	"context"
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

// PostedBeforeMerge reports whether a comment is older than the merge of its pull request, by the forge's clock.
// A press of a button has no ID, and no time from the forge.
func PostedBeforeMerge(c forges.Comment, change engine.Change) bool {
	return change.State == engine.Merged && c.Ref.ID != 0 && unread.BeforeMerge(c.CreatedAt, change.MergedAt, false)
}

// readAfterMerge reports whether a server is reading a comment that was posted before its pull request was merged.
func (q *request) readAfterMerge() bool {
	return q.Job == nil && PostedBeforeMerge(q.comment, q.change)
}

// datedPlan is a plan that a comment may approve. since is when it was made, or zero if it was already shown when the
// comment was posted.
type datedPlan struct {
	hosting.Plan

	since time.Time
}

// approvablePlans returns the plans of the head. After the merge it adds those that the comment's author saw,
// because the author can no longer approve the head.
func (q *request) approvablePlans(ctx context.Context) ([]datedPlan, error) {
	current, err := q.storedPlans(ctx)
	if err != nil {
		return nil, err
	}
	then := current
	// A short code, or a line with --sources, identifies both the changes and the sources. Without either, or after the
	// merge, find the plan by the time of the comment, although that is from the forge's clock.
	onlyDigest := q.comment.Ref.ID != 0 && q.cmd.Sources == "" && q.cmd.Code == ""
	if q.readAfterMerge() || onlyDigest {
		nextSecond := repository.CommentTime(q.comment).Add(time.Second)
		then, err = q.Store.PlannedBefore(ctx, q.client.Repo, q.change.Number, q.branch, nextSecond)
	}
	return datePlans(current, then, q.readAfterMerge()), err
}

// datePlans returns the current plans. then has the plans that were shown when the comment was posted; any other gets
// its since set. If merged is set, the result starts with the plans in then that were replaced.
func datePlans(current, then []hosting.Plan, merged bool) (plans []datedPlan) {
	for _, p := range then {
		if merged && !hasSameLine(current, p) {
			plans = append(plans, datedPlan{Plan: p})
		}
	}
	for _, p := range current {
		dated := datedPlan{Plan: p}
		if !hasSameLine(then, p) {
			dated.since = p.PlannedAt
		}
		plans = append(plans, dated)
	}
	return plans
}

func hasSameLine(plans []hosting.Plan, p hosting.Plan) bool {
	return slices.ContainsFunc(plans, func(other hosting.Plan) bool {
		samePlace := other.Env == p.Env && other.Project == p.Project
		return samePlace && digest.Same(other.Report.Digest, p.Report.Digest) && other.Shown.Hash() == p.Shown.Hash()
	})
}

// baseTip returns the commit whose declaration says who may approve. After the merge that is not the branch's tip, where the
// pull request could have changed the approvers itself.
func (q *request) baseTip(ctx context.Context, plans []datedPlan) (string, error) {
	tip, err := q.client.TipOf(ctx, q.branch)
	if q.readAfterMerge() {
		return plans[len(plans)-1].BaseTip, err
	}
	return tip, err
}

// recordedByJob reports whether a CI job has recorded the merge since the comment was posted. It is then too late to approve
// the pull request's plan, because no job would start.
func (q *request) recordedByJob(ctx context.Context, at place) (bool, error) {
	if !q.readAfterMerge() {
		return false, nil
	}
	commit, err := repository.MergeCommit(ctx, q.client, q.change)
	if err != nil {
		return false, err
	}
	snap, err := q.client.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	m, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, commit)
	return m != nil, err
}
