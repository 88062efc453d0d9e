package github

import (
	"context"
	"errors"

	gogithub "github.com/google/go-github/v62/github"
)

// ReadToken makes a token that can only read the contents of the named repositories of this
// installation's account. It is valid for an hour.
func (c *Conn) ReadToken(ctx context.Context, names []string) (string, error) {
	if c.all.app == nil || len(names) == 0 { // without names, it would read every repository
		return "", errors.New("github: a read-only token needs an app and at least one repository")
	}
	ctx, cancel := context.WithTimeout(ctx, c.all.config.Timeout)
	defer cancel()
	return c.all.installationToken(c.id, &gogithub.InstallationTokenOptions{
		Repositories: names, Permissions: &gogithub.InstallationPermissions{Contents: new("read")},
	}).token(ctx)
}
