package git

import (
	"context"
	"fmt"
	"os"
	"slices"
)

// FetchOnlyTip fetches a branch's last commit without its history, and returns it. It makes the clone
// shallow, so use it in a temporary one. A missing branch is ErrUnknownRevision.
func (c *Clone) FetchOnlyTip(ctx context.Context, branch string) (string, error) {
	ref := "refs/remotes/" + c.cmd.remote + "/" + branch
	res, err := c.cmd.run(ctx, call{remote: true, args: []string{
		"fetch", "--quiet", "--depth=1", "--no-tags", "--no-write-fetch-head", "--no-auto-maintenance", "--no-recurse-submodules",
		"--", c.cmd.remote, "+refs/heads/" + branch + ":" + ref,
	}})
	if err == nil {
		err = failure("git fetch", res)
	}
	if err != nil {
		return "", fmt.Errorf("fetching %s: %w", branch, err)
	}
	return c.Resolve(ctx, ref)
}

// OwnFiles writes a commit's files, as git stores them, into an empty directory, and returns their sorted paths.
// Unlike Worktree it contacts nothing: submodules are empty, and LFS files are pointers.
func (c *Clone) OwnFiles(ctx context.Context, commit, dir string) (paths []string, _ error) {
	tree, err := c.TreeOf(ctx, commit)
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }()
	x := &export{top: c, clone: c, commit: commit, root: root}
	if err := x.directory(ctx, tree, ""); err != nil {
		return nil, err
	}
	if err := x.write(ctx); err != nil {
		return nil, err
	}
	for _, e := range slices.Concat(x.files, x.links, x.submodules) {
		paths = append(paths, e.Path)
	}
	slices.Sort(paths)
	return paths, x.checkLinks()
}
