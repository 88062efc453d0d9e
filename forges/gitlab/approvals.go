package gitlab

import (
	"context"
	"errors"
	"fmt"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

// Reviews returns the current approvals, one for each person. It uses only approved_by, because approved and
// approvals_left also say "approved" if no approval is required. GitLab does not say which commit was approved, and
// omits an approval that it has reset.
//
// It returns ErrNotSupported if the instance has no approvals.
func (c *Conn) Reviews(ctx context.Context, repo engine.Repo, number int) ([]forges.ReviewVerdict, error) {
	pid, iid, err := c.mergeRequest(ctx, repo, number)
	if err != nil {
		return nil, err
	}
	what := fmt.Sprintf("reading the approvals of %s!%d", repo.FullName(), number)
	got, err := answered[*gogitlab.MergeRequestApprovals](what, needsRead)(
		c.client.MergeRequestApprovals.GetConfiguration(pid, iid, with(ctx)))
	if errors.Is(err, forges.ErrNotFound) {
		// The 404 means either that the merge request is hidden, or that the instance has no approvals.
		if _, hidden := c.read(ctx, repo, number); hidden != nil {
			return nil, err
		}
		return nil, noApprovals(what)
	}
	if err != nil {
		return nil, err
	}
	if got.ApprovedBy == nil { // the field is missing; no approvers would be an empty list
		return nil, noApprovals(what)
	}
	var reviews []forges.ReviewVerdict
	for _, by := range got.ApprovedBy {
		if by != nil && by.User != nil && by.User.ID > 0 {
			c.saw(by.User)
			reviews = append(reviews, forges.ReviewVerdict{Author: actor(by.User), State: forges.Approved})
		}
	}
	return reviews, nil
}

// ChangeRequests implements forges.ChangeRequests.
func (c *Conn) ChangeRequests(ctx context.Context, repo engine.Repo, number int) ([]forges.ReviewVerdict, error) {
	pid, iid, err := c.mergeRequest(ctx, repo, number)
	if err != nil {
		return nil, err
	}
	what := fmt.Sprintf("reading the reviewers of %s!%d", repo.FullName(), number)
	reviewers, err := answered[[]*gogitlab.MergeRequestReviewer](what, needsRead)(c.client.MergeRequests.GetMergeRequestReviewers(pid, iid, with(ctx)))
	var requests []forges.ReviewVerdict
	for _, r := range reviewers {
		if r != nil && r.User != nil && r.State == "requested_changes" {
			c.saw(r.User)
			requests = append(requests, forges.ReviewVerdict{Author: actor(r.User), State: forges.ChangesRequested})
		}
	}
	return requests, err
}

func noApprovals(what string) error {
	return fmt.Errorf("%s: this GitLab has no approvals, so no review rule can be met here: %w", what, forges.ErrNotSupported)
}

// Authors returns the accounts behind a merge request's commits. GitLab maps only a commit's author to an account, so a
// committer is matched by address with those authors, or else looked up.
func (c *Conn) Authors(ctx context.Context, repo engine.Repo, number int) (forges.Authors, error) {
	mr, err := c.read(ctx, repo, number)
	if err != nil {
		return forges.Authors{}, err
	}
	what := fmt.Sprintf("listing the commits of %s!%d", repo.FullName(), number)
	commits, err := list(what, needsRead, func(o gogitlab.ListOptions) ([]*gogitlab.Commit, *gogitlab.Response, error) {
		return c.client.MergeRequests.GetMergeRequestCommits(mr.TargetProjectID, mr.IID,
			&gogitlab.GetMergeRequestCommitsOptions{ListOptions: o}, with(ctx))
	})
	if err != nil {
		return forges.Authors{}, err
	}
	accounts, err := c.commitAuthors(ctx, what, mr.ID)
	if err != nil {
		return forges.Authors{}, err
	}
	var authors forges.Authors
	for _, commit := range commits {
		authors.Add(commit.AuthorEmail, accounts[commit.ID])
		authors.Add(commit.CommitterEmail, "")
	}
	return people.Resolve(ctx, authors, c.loginOf)
}
