package publish

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

// Reviews are the approving reviews that a pull request has at one moment.
type Reviews struct {
	listed []forges.Review
	// announced are those of which a webhook has told, and that the forge may not list yet.
	announced unread.List
}

// ReviewsSoFar reads the approving reviews of a pull request.
func (w Writer) ReviewsSoFar(ctx context.Context, client *repository.Client, number int) (Reviews, error) {
	announced, announcedErr := w.Unread(ctx, client.Repo)
	announced = announced.Where(func(i unread.Item) bool { return i.Kind == unread.Approval && i.Ref.Number == number })
	listed, err := repository.ApprovingReviews(ctx, client.Forge, client.Repo, number)
	return Reviews{listed: listed, announced: announced}, errors.Join(announcedErr, err)
}

func (h *History) addEarly(given Reviews) {
	for _, item := range given.announced {
		h.Unlisted = h.Unlisted.With(item)
	}
	for _, review := range given.listed {
		h.Early = lists.Union(h.Early, []string{review.ID})
	}
}

// Tell records that a reply has shown the note's plan to a user. given must be read after the reply was posted, because
// the user may have reviewed again without seeing it.
func (h *History) Tell(account int64, given Reviews) {
	given.listed = slices.DeleteFunc(slices.Clone(given.listed), func(r forges.Review) bool { return r.Author.ID != account })
	given.announced = given.announced.Where(func(i unread.Item) bool { return i.Author.ID == account })
	h.addEarly(given)
	if !slices.Contains(h.Told, account) {
		h.Told = append(h.Told, account)
	}
}
