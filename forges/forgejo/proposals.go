package forgejo

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// OpenChange opens a pull request.
func (c *Conn) OpenChange(ctx context.Context, repo engine.Repo, p forges.Proposal) (engine.Change, error) {
	r := request{fmt.Sprintf("opening a pull request from %s in %s", p.Branch, repo.FullName()), needsWriter}
	exists := false
	pull, err := write(ctx, c, repo, r, func(client *gitea.Client, owner, name string) (*gitea.PullRequest, *gitea.Response, error) {
		pull, resp, err := client.CreatePullRequest(owner, name, gitea.CreatePullRequestOption{Head: p.Branch, Base: p.Base, Title: p.Title, Body: p.Body})
		exists = resp != nil && resp.Response != nil && resp.StatusCode == http.StatusConflict
		return pull, resp, ofRepo(repo, err, pull)
	})
	if exists {
		return engine.Change{}, &forges.Rejected{Call: r.what, Message: "the branch already has an open pull request"}
	}
	if err != nil {
		return engine.Change{}, err
	}
	return c.change(pull), nil
}

// ChangesFrom lists the pull requests from a branch, newest first.
// It reads all pull requests, because Gitea cannot filter the list by head branch.
func (c *Conn) ChangesFrom(ctx context.Context, repo engine.Repo, branch string) ([]engine.Change, error) {
	pulls, err := c.pulls(ctx, repo, gitea.StateAll, fmt.Sprintf("listing the pull requests from %s in %s", branch, repo.FullName()))
	// Once the branch is deleted, Ref is refs/pull/N/head. Name keeps the branch.
	changes := c.changes(slices.DeleteFunc(pulls, func(p *gitea.PullRequest) bool { return foreign(p.Base, p.Head) || p.Head.Name != branch }))
	slices.SortFunc(changes, func(a, b engine.Change) int { return b.Number - a.Number })
	return changes, err
}
