package git

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Pack writes a commit without its parents into dir, as a pack and its index.
func (c *Clone) Pack(ctx context.Context, commit, dir string) error {
	res, err := c.cmd.run(ctx, call{args: []string{"pack-objects", "--revs", "--stdout", "--quiet"}, stdin: strings.NewReader("--shallow " + commit + "\n" + commit + "\n"), large: true})
	if err == nil {
		err = failure("git pack-objects", res)
	}
	file := filepath.Join(dir, "pack-"+commit+".pack")
	if err == nil {
		err = os.WriteFile(file, res.Stdout, 0o600)
	}
	if err == nil {
		_, err = c.cmd.git(ctx, "index-pack", file)
	}
	return err
}

// CommitWorkingTree returns a commit on top of HEAD with the files as they are, except those that git ignores.
// It changes no ref and no index. dir is for a temporary file.
func (c *Clone) CommitWorkingTree(ctx context.Context, dir string, at time.Time) (string, error) {
	out, err := c.cmd.git(ctx, "rev-parse", "--path-format=absolute", "--git-path", "index")
	if err != nil {
		return "", err
	}
	own, index := strings.TrimSpace(string(out)), filepath.Join(dir, "index")
	if err := copyIndex(own, index); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("reading git's index: %w", err)
	}
	for _, args := range [][]string{
		{"add", "--all", "--", ":/", ":(top,exclude,glob)**/.terraform/**", ":(top,exclude,glob)**/.terragrunt-cache/**", ":(top,exclude,glob)**/.terragrunt-stack/**"},
		{"write-tree"},
	} {
		res, err := c.cmd.run(ctx, call{args: args, index: index})
		if err != nil {
			return "", err
		}
		if out, err = res.Stdout, failure("git "+args[0], res); err != nil {
			return "", err
		}
	}
	by := Signature{Person: Person{Name: "chant", Email: "chant@localhost"}, At: at}
	spec := CommitSpec{Tree: strings.TrimSpace(string(out)), Author: by, Committer: by, Message: "Working tree"}
	if head, err := c.Resolve(ctx, "HEAD"); err == nil {
		spec.Parents = []string{head}
	} else if !errors.Is(err, ErrUnknownRevision) {
		return "", err
	}
	return c.WriteCommit(spec)
}

// copyIndex preserves the file's time, by which git tells whether an entry may be outdated.
func copyIndex(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	data, err := os.ReadFile(from)
	return errors.Join(err, os.WriteFile(to, data, 0o600), os.Chtimes(to, info.ModTime(), info.ModTime()))
}
