package github

import (
	"cmp"
	"context"
	"errors"
	"net/url"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// TopFiles implements forges.FileLister.
func (c *Conn) TopFiles(ctx context.Context, repo engine.Repo, sha string) (names []string, _ error) {
	path, err := c.route(ctx, repo, "/git/trees/%s", url.PathEscape(cmp.Or(sha, "HEAD")))
	if err != nil {
		return nil, err
	}
	var tree gogithub.Tree
	err = c.get(ctx, "listing the files of "+repo.FullName(), "contents:read", path, &tree)
	if _, empty := errors.AsType[*forges.Rejected](err); empty { // 409
		return nil, nil
	}
	for _, entry := range tree.Entries {
		names = append(names, entry.GetPath())
	}
	return names, err
}
