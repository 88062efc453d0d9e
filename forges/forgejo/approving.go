package forgejo

import (
	"cmp"
	"context"
	"strconv"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// ApprovingReviews implements forges.ApprovingReviews.
func (c *Conn) ApprovingReviews(ctx context.Context, repo engine.Repo, number int) ([]forges.Review, error) {
	raw, err := c.rawReviews(ctx, repo, number)
	if err != nil {
		return nil, err
	}
	var reviews []forges.Review
	for _, r := range raw {
		if state, ok := reviewState(r); ok {
			id := strconv.FormatInt(r.ID, 10)
			reviews = append(reviews, forges.Review{
				ReviewVerdict: forges.ReviewVerdict{Author: actor(r.Reviewer), State: state, Commit: r.CommitID},
				ID:            id, URL: cmp.Or(r.HTMLURL, r.HTMLPullURL+"#review-"+id), Body: r.Body, At: r.Submitted,
			})
		}
	}
	return forges.StillApproving(reviews), nil
}
