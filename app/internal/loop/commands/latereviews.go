package commands

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

// MergedReviews lets a server's record stage count the reviews that were given just before the merge, and not yet read.
type MergedReviews struct{ Handler }

// ReadPull implements recording.CommentReader.
func (m MergedReviews) ReadPull(ctx context.Context, _ *stage.Stage, in recording.RecordInput, env project.Env, projectName string, change engine.Change) error {
	if !env.ReviewApproves() {
		return nil
	}
	return m.takeMergedReviews(ctx, in.Client, change, place{Env: env, Project: projectName})
}

// TakeLateReviews counts the reviews that the forge lists only after the merge was recorded without an approval. If an
// approval came too late for the record, it has the merge recorded again.
func (h Handler) TakeLateReviews(ctx context.Context, client *repository.Client, change engine.Change, tip string, views []pullview.View) (err error) {
	for _, v := range views {
		if !v.Done && !h.ByJob(v.At) {
			err = errors.Join(err, h.takeLateReviewsAt(ctx, client, change, tip, v.At))
		}
	}
	return err
}

func (h Handler) takeLateReviewsAt(ctx context.Context, client *repository.Client, change engine.Change, tip string, at place) error {
	commit, commitErr := repository.MergeCommit(ctx, client, change)
	snap, err := client.Snapshot(ctx)
	if err := errors.Join(commitErr, err); err != nil {
		return err
	}
	m, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Project), at.Env.Name, commit)
	if err != nil || m == nil {
		return err
	}
	if m.Approved == nil && at.Env.ReviewApproves() {
		if err := h.takeMergedReviews(ctx, client, change, at); err != nil {
			return err
		}
	}
	snap, err = client.Snapshot(ctx)
	if err != nil || !recording.ReviewedLate(snap, m) {
		return err
	}
	return h.QueueRecords(ctx, client.Repo, change.BaseBranch, tip, at.Env.Name)
}

// takeMergedReviews decides the unread reviews from before a merge as if the pull request were still open. They count only
// for the plan that its note showed at the merge.
func (h Handler) takeMergedReviews(ctx context.Context, client *repository.Client, change engine.Change, at place) error {
	shown, err := publish.HistoryFact(change.Number, pullview.ProgressView(at, project.StagePlan, "", "")).Load(ctx, h.Facts, client.Repo)
	if err != nil || shown.Showing == "" {
		return err
	}
	reviews, err := h.reviewsBeforeMerge(ctx, client, change, shown.Handled)
	if err != nil || len(reviews) == 0 {
		return err
	}
	plans, err := h.Store.Planned(ctx, client.Repo, change.Number, change.Head, change.BaseBranch)
	plan, found := hosting.PlanAt(plans, at)
	if err != nil || !found {
		return err
	}
	views, err := h.read().OpenViews(ctx, client, change, plan.BaseTip, []hosting.Plan{plan})
	if err != nil {
		return err
	}
	views = slices.DeleteFunc(views, func(v pullview.View) bool { return v.ReviewKey() != shown.Showing })
	for _, review := range reviews {
		err = errors.Join(err, h.takeReview(ctx, client, change, views, review))
	}
	return err
}

func (h Handler) reviewsBeforeMerge(ctx context.Context, client *repository.Client, change engine.Change, handled []string) (before []forges.Review, _ error) {
	reviews, err := plainReviews(ctx, client, change.Number)
	if err != nil {
		return nil, err
	}
	for _, review := range reviews {
		id, err := whileOpenFact(change.Number, review.Author).Load(ctx, h.Facts, client.Repo)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(handled, review.ID) && unread.BeforeMerge(review.At, change.MergedAt, id == review.ID || id == "0") {
			before = append(before, review)
		}
	}
	return before, nil
}
