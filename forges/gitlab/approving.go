package gitlab

import (
	"context"
	"fmt"
	"time"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// ApprovingReviews implements forges.ApprovingReviews. An approval has no commit and no ID,
// so its user and time identify it.
func (c *Conn) ApprovingReviews(ctx context.Context, repo engine.Repo, number int) ([]forges.Review, error) {
	pid, iid, err := c.mergeRequest(ctx, repo, number)
	if err != nil {
		return nil, err
	}
	what := fmt.Sprintf("reading the approvals of %s!%d", repo.FullName(), number)
	got, err := answered[*gogitlab.MergeRequestApprovals](what, needsRead)(c.client.MergeRequestApprovals.GetConfiguration(pid, iid, with(ctx)))
	if err != nil || len(got.ApprovedBy) == 0 {
		return nil, err
	}
	page, err := c.page(ctx, repo, "merge_requests/%d", number)
	if err != nil {
		return nil, err
	}
	var reviews []forges.Review
	for _, by := range got.ApprovedBy {
		if by == nil || by.User == nil || by.User.ID <= 0 {
			continue
		}
		c.saw(by.User)
		author := actor(by.User)
		author.Bot, err = c.isBot(ctx, author.ID)
		if err != nil {
			return nil, err
		}
		var at time.Time
		if by.ApprovedAt != nil {
			at = *by.ApprovedAt
		}
		id := fmt.Sprintf("%d-%d", author.ID, max(0, at.UnixMilli()))
		reviews = append(reviews, forges.Review{
			ReviewVerdict: forges.ReviewVerdict{Author: author, State: forges.Approved},
			ID:            id, URL: page + "#approval-" + id, At: at,
		})
	}
	return reviews, nil
}

// The oldest supported release. Earlier ones may not say when an approval was given. Their system notes do,
// but appear later, so an approval from before a plan could pass for a new one.
const oldestMajor, oldestMinor = 18, 11

// outdated reports a release that is too old for the Approve button.
func (c *Conn) outdated(ctx context.Context) ([]forges.Access, error) {
	got, err := answered[*gogitlab.Version]("reading GitLab's version", needsRead)(c.client.Version.GetVersion(with(ctx)))
	if err != nil {
		return nil, err
	}
	var major, minor int
	if _, err := fmt.Sscanf(got.Version, "%d.%d", &major, &minor); err != nil {
		return nil, fmt.Errorf("reading GitLab's version %q: %w", got.Version, err)
	}
	if major > oldestMajor || major == oldestMajor && minor >= oldestMinor {
		return nil, nil
	}
	return []forges.Access{{
		Name: fmt.Sprintf("GitLab %d.%d or later", oldestMajor, oldestMinor), UsedFor: "the Approve button", Optional: true,
		Fix: fmt.Sprintf("upgrade GitLab from %d.%d; until then, approve with the note's approve line", major, minor),
	}}, nil
}
