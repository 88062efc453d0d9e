package github

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// Repository reads a repository as it is named now.
func (c *Conn) Repository(ctx context.Context, repo engine.Repo) (engine.Repo, forges.RepoInfo, error) {
	found, err := c.locate(ctx, repo)
	if err != nil {
		return engine.Repo{}, forges.RepoInfo{}, err
	}
	clone, err := url.Parse(found.GetCloneURL())
	if err != nil || clone.User != nil {
		return engine.Repo{}, forges.RepoInfo{}, fmt.Errorf("reading %s: the response has no repository", repo.Key())
	}
	return c.repo(found), forges.RepoInfo{
		DefaultBranch: found.GetDefaultBranch(), CloneURL: found.GetCloneURL(), HTMLURL: found.GetHTMLURL(), Archived: found.GetArchived(),
	}, nil
}

// Installed lists the repositories of the installation, or those the token's
// account has access to.
func (c *Conn) Installed(ctx context.Context) (repos []engine.Repo, _ error) {
	found, err := c.accessible(ctx)
	for _, r := range found {
		if !r.GetArchived() {
			repos = append(repos, c.repo(r))
		}
	}
	return repos, err
}

// accessible lists the repositories that the credential can access, including archived ones.
func (c *Conn) accessible(ctx context.Context) (repos []*gogithub.Repository, _ error) {
	const what = "listing repositories"
	if c.all.app == nil {
		return list[*gogithub.Repository](ctx, c, what, "", "user/repos", nil)
	}
	err := c.pages(ctx, what, "metadata:read", "installation/repositories", nil, maxPages, func(data json.RawMessage) error {
		var page gogithub.ListRepositories
		if err := json.Unmarshal(data, &page); err != nil {
			return err
		}
		repos = append(repos, page.Repositories...)
		return nil
	})
	return repos, err
}
