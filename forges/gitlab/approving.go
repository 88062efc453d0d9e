package gitlab

import (
	"context"
	"fmt"
	"net/http"
	"time"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// datedApprovals is read directly because the client library drops approved_at.
type datedApprovals struct {
	ApprovedBy []struct {
		User gogitlab.BasicUser `json:"user"`
		At   time.Time          `json:"approved_at"`
	} `json:"approved_by"`
}

// ApprovingReviews implements forges.ApprovingReviews. An approval has no commit and no ID,
// so its user and time identify it.
func (c *Conn) ApprovingReviews(ctx context.Context, repo engine.Repo, number int) ([]forges.Review, error) {
	got, err := c.datedApprovals(ctx, repo, number)
	if err != nil || len(got.ApprovedBy) == 0 {
		return nil, err
	}
	page, err := c.page(ctx, repo, "merge_requests/%d", number)
	if err != nil {
		return nil, err
	}
	var reviews []forges.Review
	for _, by := range got.ApprovedBy {
		if by.User.ID <= 0 {
			continue
		}
		c.saw(&by.User)
		author := actor(&by.User)
		if author.Bot, err = c.isBot(ctx, author.ID); err != nil {
			return nil, err
		}
		id := fmt.Sprintf("%d-%d", author.ID, max(0, by.At.UnixMilli()))
		reviews = append(reviews, forges.Review{
			ReviewVerdict: forges.ReviewVerdict{Author: author, State: forges.Approved},
			ID:            id, URL: page + "#approval-" + id, At: by.At,
		})
	}
	return reviews, nil
}

func (c *Conn) datedApprovals(ctx context.Context, repo engine.Repo, number int) (got datedApprovals, err error) {
	pid, iid, err := c.mergeRequest(ctx, repo, number)
	if err != nil {
		return got, err
	}
	what := fmt.Sprintf("reading the approvals of %s!%d", repo.FullName(), number)
	path := fmt.Sprintf("projects/%d/merge_requests/%d/approvals", pid, iid)
	req, err := c.client.NewRequest(http.MethodGet, path, nil, []gogitlab.RequestOptionFunc{with(ctx)})
	if err != nil {
		return got, fmt.Errorf("%s: %w", what, err)
	}
	if _, err := c.client.Do(req, &got); err != nil {
		return got, typed(what, needsRead, err)
	}
	return got, nil
}
