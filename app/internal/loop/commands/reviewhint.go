package commands

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// HintAtReview tells a reviewer, once per pull request, that a review does not approve the plan here and a comment is
// needed.
func (h Handler) HintAtReview(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View) error {
	reviewed, err := gather.ReviewedFact(change.Number).Load(ctx, h.Facts, client.Repo)
	if err != nil || !reviewed {
		return err
	}
	waiting := slices.DeleteFunc(slices.Clone(views), func(v pullview.View) bool {
		_, _, _, asks := note.AskedFor(v.Note)
		return !asks || v.Note.Ask.SignFlags != "" || v.Policy.Env.ReviewApproves()
	})
	if err := gather.ReviewedFact(change.Number).Save(ctx, h.Facts, client.Repo, false); err != nil || len(waiting) == 0 {
		return err
	}
	login, err := reviewerToHint(ctx, client, change)
	if err != nil || login == "" {
		return err
	}
	hints := make([]string, len(waiting))
	for i, v := range waiting {
		hints[i] = note.ReviewRefusal(login, v.Plan.Env, *refusalIn(v, note.ReviewOnly).refused)
	}
	return h.Poster.Once(ctx, client, change.Number, fmt.Sprintf(repository.CommentMarker+"review:%d -->", change.Number), strings.Join(hints, "\n"))
}

// reviewerToHint finds someone who approved the pull request and wrote no approve command.
// On GitLab the text of a review is a comment of its own, which may not have been read yet.
func reviewerToHint(ctx context.Context, client *repository.Client, change engine.Change) (string, error) {
	reviews, err := plainReviews(ctx, client, change.Number)
	if err != nil || len(reviews) == 0 {
		return "", err
	}
	self, err := client.Forge.Self(ctx)
	if err != nil {
		return "", err
	}
	comments, err := client.Forge.RecentComments(ctx, client.Repo, change.Number)
	if err != nil {
		return "", err
	}
	for _, review := range reviews {
		if !slices.ContainsFunc(comments, func(c forges.Comment) bool {
			return c.Author.ID == review.Author.ID && !strings.HasPrefix(c.Body, repository.CommentMarker) && aboutApproval(c.Body, self)
		}) {
			return review.Author.Login, nil
		}
	}
	return "", nil
}
