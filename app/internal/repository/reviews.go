package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

const reviewNotePrefix = "approving review "

// ReviewNote is the note of a ledger approval that a review gave under approveOnReview.
func ReviewNote(review forges.Review) string { return reviewNotePrefix + review.ID }

// ApprovingReviews lists a pull request's valid approving reviews; none when the forge
// cannot identify reviews.
func ApprovingReviews(ctx context.Context, forge forges.Forge, repo engine.Repo, number int) ([]forges.Review, error) {
	lister, ok := forge.(forges.ApprovingReviews)
	if !ok {
		return nil, nil
	}
	reviews, err := lister.ApprovingReviews(ctx, repo, number)
	if err != nil {
		return nil, fmt.Errorf("reading the reviews of #%d: %w", number, err)
	}
	return reviews, nil
}

// withdrawn says why an approval given by a review no longer counts, "" for any other.
// It asks the forge at each decision, because not every dismissal sends a webhook.
func (a *Approvers) withdrawn(ctx context.Context, r gate.Record) string {
	number, _, ofPull := project.PullOf(r.Op)
	if !ofPull || r.Origin != "forge" || !strings.HasPrefix(r.Note, reviewNotePrefix) {
		return ""
	}
	if a.forge == nil {
		return "it was given by a review, which cannot be checked without a forge; add --forge"
	}
	reviews, err := ApprovingReviews(ctx, a.forge, a.repo, number)
	a.Err = cmp.Or(a.Err, err)
	if slices.ContainsFunc(reviews, func(review forges.Review) bool { return ReviewNote(review) == r.Note }) {
		return ""
	}
	return "the approving review of " + r.ResolvedBy + " was dismissed or withdrawn"
}

// OrWithdrawn adds the check for withdrawn reviews to an exclusion.
func (a *Approvers) OrWithdrawn(ctx context.Context, exclude func(gate.Record) string) func(gate.Record) string {
	return func(r gate.Record) string {
		if reason := exclude(r); reason != "" {
			return reason
		}
		return a.withdrawn(ctx, r)
	}
}

// ErrNoReviews: reviews are to be read and no forge was named.
var ErrNoReviews = errors.New("the review rule is on and no forge was given to read reviews from; add --forge, and a token in CHANT_FORGE_TOKEN")
