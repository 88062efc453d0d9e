package github

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/engine"
)

// withJustMerged adds the pull request that was merged as sha, if linked lacks it. GitHub
// links a commit to its pull request some seconds after the pull request names the commit.
func (c *Conn) withJustMerged(ctx context.Context, repo engine.Repo, sha string, linked []*pullRequest) ([]*pullRequest, error) {
	mergedAs := func(p *pullRequest) bool { return p.MergedAt != nil && p.GetMergeCommitSHA() == sha }
	// The layers of a stack can share the commit, and may be linked one by one.
	if slices.ContainsFunc(linked, func(p *pullRequest) bool { return mergedAs(p) && p.Stack.Position == 0 }) {
		return linked, nil
	}
	path, err := c.route(ctx, repo, "/pulls?state=closed&sort=updated&direction=desc&per_page=30")
	if err != nil {
		return nil, err
	}
	var pulls []*pullRequest
	if err := c.get(ctx, "listing the closed pull requests of "+repo.FullName(), pullsRead, path, &pulls); err != nil {
		return nil, err
	}
	for _, p := range pulls {
		if mergedAs(p) {
			linked = slices.Insert(linked, 0, p) // put it before any stale copy in the list
		}
	}
	return linked, nil
}
