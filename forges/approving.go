package forges

import (
	"context"
	"slices"
	"time"

	"github.com/chant-bot/chant/engine"
)

// Review is one submitted review with what identifies it.
type Review struct {
	ReviewVerdict

	ID   string // unique in its pull request, and safe in an HTML comment
	URL  string
	Body string
	At   time.Time // by the forge's clock; zero when the forge does not say
}

// ApprovingReviews reads the reviews that can count as approvals of a plan.
type ApprovingReviews interface {
	// ApprovingReviews lists the approving reviews that are still valid, oldest first.
	ApprovingReviews(ctx context.Context, repo engine.Repo, number int) ([]Review, error)
}

// ChangeRequests reads the requests for changes. It is optional: only GitLab has it, because its Reviews lists
// only approvals.
type ChangeRequests interface {
	// ChangeRequests lists the current requests for changes.
	ChangeRequests(ctx context.Context, repo engine.Repo, number int) ([]ReviewVerdict, error)
}

// StillApproving takes all reviews, oldest first, and returns the approvals that no request
// for changes and no dismissed review of the same person follows.
func StillApproving(reviews []Review) []Review {
	var valid []Review
	for _, r := range reviews {
		switch r.State {
		case Approved:
			valid = append(valid, r)
		case ChangesRequested, Dismissed:
			valid = slices.DeleteFunc(valid, func(earlier Review) bool { return earlier.Author.ID == r.Author.ID })
		case Commented, PendingReview:
		}
	}
	return valid
}
