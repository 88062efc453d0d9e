package gitlab

import (
	"context"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
)

// TopFiles implements forges.FileLister.
func (c *Conn) TopFiles(ctx context.Context, repo engine.Repo, sha string) (names []string, _ error) {
	pid, err := c.project(ctx, repo)
	if err != nil {
		return nil, err
	}
	var ref *string
	if sha != "" {
		ref = &sha
	}
	entries, err := list("listing the files of "+repo.FullName(), needsRead, func(o gogitlab.ListOptions) ([]*gogitlab.TreeNode, *gogitlab.Response, error) {
		return c.client.Repositories.ListTree(pid, &gogitlab.ListTreeOptions{ListOptions: o, Ref: ref}, with(ctx))
	})
	for _, entry := range entries {
		names = append(names, entry.Name)
	}
	return names, err
}
