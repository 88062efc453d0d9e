package github

import (
	"context"
	"slices"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
)

// withJustMerged adds the pull request that was merged as sha, if linked lacks it. GitHub
// links a commit to its pull request some seconds after the pull request names the commit.
func (c *Conn) withJustMerged(ctx context.Context, repo engine.Repo, sha string, linked []*gogithub.PullRequest) ([]*gogithub.PullRequest, error) {
	mergedAs := func(p *gogithub.PullRequest) bool { return p.MergedAt != nil && p.GetMergeCommitSHA() == sha }
	if slices.ContainsFunc(linked, mergedAs) {
		return linked, nil
	}
	path, err := c.route(ctx, repo, "/pulls?state=closed&sort=updated&direction=desc&per_page=30")
	if err != nil {
		return nil, err
	}
	var pulls []*gogithub.PullRequest
	if err := c.get(ctx, "listing the closed pull requests of "+repo.FullName(), pullsRead, path, &pulls); err != nil {
		return nil, err
	}
	for _, p := range pulls {
		if mergedAs(p) {
			linked = slices.Insert(linked, 0, p) // before any stale copy
		}
	}
	return linked, nil
}
