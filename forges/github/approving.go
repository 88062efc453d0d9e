package github

import (
	"context"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// ApprovingReviews implements forges.ApprovingReviews.
func (c *Conn) ApprovingReviews(ctx context.Context, repo engine.Repo, number int) ([]forges.Review, error) {
	raw, err := c.rawReviews(ctx, repo, number)
	if err != nil {
		return nil, err
	}
	reviews := make([]forges.Review, len(raw))
	for i, r := range raw {
		reviews[i] = forges.Review{
			ReviewVerdict: forges.ReviewVerdict{Author: actor(r.User), State: forges.ReviewState(strings.ToUpper(r.State)), Commit: r.CommitID},
			ID:            strconv.FormatInt(r.ID, 10), URL: r.HTMLURL, Body: r.Body, At: r.SubmittedAt.Time,
		}
	}
	return forges.StillApproving(reviews), nil
}
