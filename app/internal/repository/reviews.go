package repository

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/forges"
)

// ReviewNote is the note of a ledger approval that a review gave under approveOnReview.
func ReviewNote(review forges.Review) string { return gate.ReviewNote(review.ID) }

// ApprovingReviews lists a pull request's valid approving reviews. Without a forge there are none.
func ApprovingReviews(ctx context.Context, forge forges.Forge, repo engine.Repo, number int) ([]forges.Review, error) {
	if forge == nil {
		return nil, nil
	}
	reviews, err := forge.ApprovingReviews(ctx, repo, number)
	if err != nil {
		return nil, fmt.Errorf("reading the reviews of #%d: %w", number, err)
	}
	return reviews, nil
}

// ErrNoReviews means that the review rule is on and no forge is configured.
var ErrNoReviews = errors.New("the review rule is on and no forge was given to read reviews from; add --forge, and a token in CHANT_FORGE_TOKEN")
