package forgejo

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// TopFiles implements forges.FileLister. A tree has its length in the body, not in a header.
func (c *Conn) TopFiles(ctx context.Context, repo engine.Repo, sha string) (names []string, _ error) {
	r := request{"listing the files of " + repo.FullName(), needsRepository}
	for page := 1; page <= maxPages; page++ {
		tree, err := get(ctx, c, repo, r, func(client *gitea.Client, owner, name string) (*gitea.GitTreeResponse, *gitea.Response, error) {
			return client.GetTrees(owner, name, gitea.ListTreeOptions{ListOptions: gitea.ListOptions{Page: page}, Ref: cmp.Or(sha, "HEAD")})
		})
		if _, unknown := errors.AsType[*forges.Rejected](err); unknown { // 400, also for an empty repository
			return nil, fmt.Errorf("%s: %w", r.what, forges.ErrNotFound)
		}
		if err != nil {
			return nil, err
		}
		for _, entry := range tree.Entries {
			names = append(names, entry.Path)
		}
		if len(names) >= tree.TotalCount {
			return names, nil
		}
	}
	return nil, fmt.Errorf("%s: more than %d pages", r.what, maxPages)
}
