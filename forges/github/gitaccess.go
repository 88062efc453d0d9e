package github

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// GitHeader is the header git sends for one repository. An app's token is
// narrowed to that repository and to its contents and workflows, so that what
// runs beside git cannot use it for anything else.
func (c *Conn) GitHeader(ctx context.Context, repo engine.Repo) (string, error) {
	token, err := c.GitToken(ctx, repo)
	if err != nil {
		return "", err
	}
	return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte("x-access-token:"+token)), nil
}

// GitToken is the token in GitHeader. An app's is renewed before it expires.
func (c *Conn) GitToken(ctx context.Context, repo engine.Repo) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, c.all.config.Timeout)
	defer cancel()
	source, err := c.gitSource(ctx, repo)
	if err != nil {
		return "", err
	}
	token, err := source.token(ctx)
	if err != nil {
		return "", fmt.Errorf("git access to %s: %w", repo.FullName(), err)
	}
	return token, nil
}

func (c *Conn) gitSource(ctx context.Context, repo engine.Repo) (tokenSource, error) {
	if repo.Instance != c.Instance() {
		return nil, fmt.Errorf("github: %s is not on %s", repo.Key(), c.Instance())
	}
	if c.all.app == nil {
		return c.source, nil
	}
	if repo.ID <= 0 {
		return nil, errors.New("github: git access needs the repository's id")
	}
	granted, err := c.gitPermissions(ctx)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	source, ok := c.git[repo.ID]
	if !ok {
		source = c.all.installationToken(c.id, &gogithub.InstallationTokenOptions{
			RepositoryIDs: []int64{repo.ID},
			Permissions:   granted,
		})
		c.git[repo.ID] = source
	}
	return source, nil
}

// gitPermissions returns what the installation granted, since a narrowed token cannot ask
// for more. Tagging a commit whose workflow files are on no branch tip needs workflows.
func (c *Conn) gitPermissions(ctx context.Context) (*gogithub.InstallationPermissions, error) {
	c.mu.Lock()
	known := c.access
	c.mu.Unlock()
	if known != nil {
		return known, nil
	}
	var in gogithub.Installation
	path := fmt.Sprintf("app/installations/%d", c.id)
	if err := c.all.app.get(ctx, "reading the installation's permissions", "", path, &in); err != nil {
		return nil, err
	}
	level := in.GetPermissions().GetContents()
	if level == "" {
		return nil, &forges.Forbidden{Call: "git access", Permission: "contents:read"}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.access = &gogithub.InstallationPermissions{Contents: &level, Workflows: in.GetPermissions().Workflows}
	return c.access, nil
}
