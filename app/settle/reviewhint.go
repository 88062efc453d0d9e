package settle

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// reviewNoter is an Expecter that also wants to know of reviews.
type reviewNoter interface {
	noteReview(ctx context.Context, repo engine.Repo, number int) error
}

func reviewedTarget(number int) string { return fmt.Sprintf("reviewed:%d", number) }

// noteReview has the next settle look at the reviews. The hint is not worth a request in
// every settle.
func (s *Settler) noteReview(ctx context.Context, repo engine.Repo, number int) error {
	return savePost(ctx, s.Poster.Posts, repo, reviewedTarget(number), true)
}

// hintAtReview tells a reviewer, once per pull request, that the plan still needs a comment.
func (s *Settler) hintAtReview(ctx context.Context, site *usecase.Site, change engine.Change, views []view) error {
	reviewed, err := loadPost[bool](ctx, s.Poster.Posts, site.Repo, reviewedTarget(change.Number))
	if err != nil || !reviewed {
		return err
	}
	waiting := slices.DeleteFunc(slices.Clone(views), func(v view) bool {
		_, _, _, asks := note.AskedFor(v.note)
		return !asks || v.note.Ask.SignFlags != "" || v.policy.Env.ApproveOnReview
	})
	if err := savePost(ctx, s.Poster.Posts, site.Repo, reviewedTarget(change.Number), false); err != nil || len(waiting) == 0 {
		return err
	}
	login, err := reviewerToHint(ctx, site, change)
	if err != nil || login == "" {
		return err
	}
	hints := make([]string, len(waiting))
	for i, v := range waiting {
		hints[i] = note.ReviewRefusal(login, v.plan.Env, *v.refusal(note.ReviewOnly).refused)
	}
	return s.Poster.Once(ctx, site, change.Number, fmt.Sprintf(repository.CommentMarker+"review:%d -->", change.Number), strings.Join(hints, "\n"))
}

// reviewerToHint finds somebody who approved the pull request and wrote no approve command.
// On GitLab the text of a review is a comment of its own, which may not have been read yet.
func reviewerToHint(ctx context.Context, site *usecase.Site, change engine.Change) (string, error) {
	reviews, err := plainReviews(ctx, site, change.Number)
	if err != nil || len(reviews) == 0 {
		return "", err
	}
	self, err := site.Forge.Self(ctx)
	if err != nil {
		return "", err
	}
	comments, err := site.Forge.RecentComments(ctx, site.Repo, change.Number)
	if err != nil {
		return "", err
	}
	for _, review := range reviews {
		if !slices.ContainsFunc(comments, func(c forges.Comment) bool {
			return c.Author.ID == review.Author.ID && !ours(site, c, self) && aboutApproval(c.Body, self)
		}) {
			return review.Author.Login, nil
		}
	}
	return "", nil
}
