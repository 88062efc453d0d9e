package reconciling

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/unread"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// MergedReviews lets a server's record stage take the reviews that the merge has overtaken.
type MergedReviews struct{ *Reconciler }

// ReadPull implements recording.CommentReader.
func (m MergedReviews) ReadPull(ctx context.Context, _ *stage.Stage, in recording.RecordInput, env project.Env, member string, change engine.Change) error {
	if !env.ReviewApproves() {
		return nil
	}
	return m.takeMergedReviews(ctx, in.Site, change, place{Env: env, Member: member})
}

// takeLateReviews takes the reviews that the forge lists only after the merge was recorded without an
// approval, and has that record written again.
func (r *Reconciler) takeLateReviews(ctx context.Context, client *repository.Client, change engine.Change, tip string, views []view) (err error) {
	for _, v := range views {
		if !v.done && v.at.Env.ReviewApproves() && !r.byJob(v.at) {
			err = errors.Join(err, r.takeLateReviewsAt(ctx, client, change, tip, v.at))
		}
	}
	return err
}

func (r *Reconciler) takeLateReviewsAt(ctx context.Context, client *repository.Client, change engine.Change, tip string, at place) error {
	commit, commitErr := repository.MergeCommit(ctx, client, change)
	snap, err := client.Snapshot(ctx)
	if err := errors.Join(commitErr, err); err != nil {
		return err
	}
	m, err := repository.ReadMerge(snap, project.LedgerPrefix(at.Member), at.Env.Name, commit)
	if err != nil || m == nil || m.Approved != nil {
		return err
	}
	if err := r.takeMergedReviews(ctx, client, change, at); err != nil {
		return err
	}
	if snap, err = client.Snapshot(ctx); err != nil || !recording.ReviewedLate(snap, m) {
		return err
	}
	return r.queueRecords(ctx, client.Repo, change.BaseBranch, tip, at.Env.Name)
}

// takeMergedReviews decides the unhandled reviews from before a merge as if the pull request were still
// open. The history of its note ends with the merge, so they count only for the plan that was shown then.
func (r *Reconciler) takeMergedReviews(ctx context.Context, client *repository.Client, change engine.Change, at place) error {
	h, err := posting.Load[history](ctx, r.Poster.Posts, client.Repo, historyTarget(change.Number, progressView(at, project.StagePlan, "", "")))
	if err != nil || h.Showing == "" {
		return err
	}
	reviews, err := r.reviewsBeforeMerge(ctx, client, change, h.Handled)
	if err != nil || len(reviews) == 0 {
		return err
	}
	plans, err := r.Store.Planned(ctx, client.Repo, change.Number, change.Head, change.BaseBranch)
	plan, found := planAt(plans, at)
	if err != nil || !found {
		return err
	}
	views, err := r.openViews(ctx, client, change, plan.BaseTip, []Plan{plan})
	if err != nil {
		return err
	}
	views = slices.DeleteFunc(views, func(v view) bool { return v.showing() != h.Showing })
	for _, review := range reviews {
		err = errors.Join(err, r.takeReview(ctx, client, change, views, review))
	}
	return err
}

func (r *Reconciler) reviewsBeforeMerge(ctx context.Context, client *repository.Client, change engine.Change, handled []string) (before []forges.Review, _ error) {
	reviews, err := plainReviews(ctx, client, change.Number)
	if err != nil {
		return nil, err
	}
	for _, review := range reviews {
		id, err := posting.Load[string](ctx, r.Poster.Posts, client.Repo, whileOpenTarget(change.Number, review.Author))
		if err != nil {
			return nil, err
		}
		if !slices.Contains(handled, review.ID) && unread.BeforeMerge(review.At, change.MergedAt, id == review.ID || id == "0") {
			before = append(before, review)
		}
	}
	return before, nil
}
