package github

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// OpenChange opens a pull request.
func (c *Conn) OpenChange(ctx context.Context, repo engine.Repo, p forges.Proposal) (engine.Change, error) {
	path, err := c.route(ctx, repo, "/pulls")
	if err != nil {
		return engine.Change{}, err
	}
	what := fmt.Sprintf("opening a pull request from %s in %s", p.Branch, repo.FullName())
	body := gogithub.NewPullRequest{Head: &p.Branch, Base: &p.Base, Title: &p.Title, Body: &p.Body}
	var pull pullRequest
	if _, err := c.do(ctx, request{what, "pull_requests:write", http.MethodPost, path, body}, &pull); err != nil {
		return engine.Change{}, err
	}
	return c.change(&pull), c.verify(repo, pull.GetBase().GetRepo())
}

// ChangesFrom lists the pull requests from a branch, newest first.
func (c *Conn) ChangesFrom(ctx context.Context, repo engine.Repo, branch string) ([]engine.Change, error) {
	repo, err := c.current(ctx, repo)
	if err != nil {
		return nil, err
	}
	base, err := repoPath(repo)
	if err != nil {
		return nil, err
	}
	what := fmt.Sprintf("listing the pull requests from %s in %s", branch, repo.FullName())
	query := url.Values{"state": {"all"}, "head": {repo.Owner + ":" + branch}, "sort": {"created"}, "direction": {"desc"}}
	pulls, err := list[*pullRequest](ctx, c, what, pullsRead, base+"/pulls", query)
	if err != nil {
		return nil, err
	}
	// The filter also matches a fork that has the same owner.
	return c.changes(slices.DeleteFunc(pulls, func(p *pullRequest) bool { return c.change(p).Fork || p.GetHead().GetRef() != branch }))
}
