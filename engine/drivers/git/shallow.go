package git

import (
	"context"
	"errors"
	"os"
	"path/filepath"
)

// Shallow reports whether the repository's history is truncated.
func (c *Clone) Shallow() bool { return c.repo.shallow() }

func (r *repository) shallow() bool {
	_, err := os.Stat(filepath.Join(r.gitDir(), "shallow"))
	return err == nil
}

// Deepen fetches the missing history of a shallow clone and the remote's branches, except one.
func (c *Clone) Deepen(ctx context.Context, exceptBranch string) error {
	if c.cmd.remote == "" {
		return errors.New("the repository has no remote")
	}
	defer c.Close() // a running reader has cached the old boundary
	res, err := c.cmd.run(ctx, call{remote: true, args: []string{
		"fetch", "--quiet", "--unshallow", "--no-tags", "--no-write-fetch-head", "--no-auto-maintenance", "--no-recurse-submodules",
		"--", c.cmd.remote, "+refs/heads/*:refs/remotes/" + c.cmd.remote + "/*", "^refs/heads/" + exceptBranch,
	}})
	if err != nil {
		return err
	}
	return failure("git fetch", res)
}
