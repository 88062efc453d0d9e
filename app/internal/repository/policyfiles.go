package repository

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// entryOf returns the entry at a path, or the submodule or link on the way to it. It is zero if there is none.
func entryOf(ctx context.Context, s *Client, commit, name string) (found git.TreeEntry, _ error) {
	for part := range strings.SplitSeq(name, "/") {
		entries, err := s.Clone.ListTree(ctx, commit, found.Path)
		i := slices.IndexFunc(entries, func(e git.TreeEntry) bool { return path.Base(e.Path) == part })
		if i < 0 {
			return git.TreeEntry{}, err
		}
		if found = entries[i]; found.Type != "tree" {
			break
		}
	}
	return found, nil
}

const modeLink = "120000"

func commitTree(ctx context.Context, clone *git.Clone, commit string) declare.Tree {
	return declare.Tree{
		List: func(dir string) (map[string]fs.FileMode, error) {
			entries, err := clone.ListTree(ctx, commit, dir)
			types, byMode := map[string]fs.FileMode{}, map[string]fs.FileMode{"040000": fs.ModeDir, modeLink: fs.ModeSymlink, "160000": fs.ModeIrregular}
			for _, e := range entries {
				types[path.Base(e.Path)] = byMode[e.Mode]
			}
			return types, err
		},
		ReadLink: func(name string) (string, error) {
			ids, err := clone.ObjectIDs(ctx, commit, name)
			if err != nil {
				return "", err
			}
			target, err := clone.ReadBlob(ctx, ids[name])
			return string(target), err
		},
	}
}

// readLinked reads a file of a commit through the symbolic links that stay inside it.
func readLinked(ctx context.Context, clone *git.Clone, commit, name string) ([]byte, bool, error) {
	target, err := commitTree(ctx, clone, commit).Resolve(name)
	if err != nil {
		return nil, false, err
	}
	data, found, err := clone.ReadFile(ctx, commit, target)
	if err == nil && !found && target != name {
		err = project.Problems{{Code: project.CodeInvalid, File: name, Message: "leads to " + target + ", which is missing or in a submodule", Next: "replace the link with a copy"}}
	}
	return data, found, err
}

// contentOf identifies a policy's files by their git object IDs, for project.Check.Content. It accepts an unusable link,
// which WritePolicy reports, so that a pull request can repair it.
func contentOf(ctx context.Context, s *Client, c project.Check) (string, error) {
	links, err := commitTree(ctx, s.Clone, c.Commit).Links(c.Paths())
	if _, unusable := errors.AsType[project.Problems](err); err != nil && !unusable {
		return "", err
	}
	var objects []string
	for _, link := range slices.Sorted(maps.Keys(links.To)) {
		objects = append(objects, fmt.Sprintf("%q->%q", link, links.To[link]))
	}
	for _, name := range slices.Concat(c.Paths(), links.Targets) {
		e, err := entryOf(ctx, s, c.Commit, name)
		if err != nil {
			return "", err
		}
		objects = append(objects, e.Mode+":"+e.OID)
	}
	return strings.Join(objects, " "), nil
}

// WritePolicy writes the files that a check lists or links to, and no others, because only those need its
// owners' approval.
func WritePolicy(ctx context.Context, s *Client, c project.Check, dir string) error {
	w := policyWriter{client: s, commit: c.Commit, dir: dir}
	defer func() { _ = git.RemoveWorktree(w.whole()) }()
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // the sandbox's user reads it
		return err
	}
	links, err := commitTree(ctx, s.Clone, c.Commit).Links(c.Paths())
	if err != nil {
		return err
	}
	w.links = links.To
	for _, name := range slices.Concat(links.Targets, slices.Sorted(maps.Keys(links.To)), c.Paths()) {
		e, err := entryOf(ctx, s, c.Commit, name)
		if err == nil && e.Path != "" {
			err = w.write(ctx, e)
		}
		if err != nil {
			return err
		}
		if _, err := os.Lstat(filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("%s is not in commit %s; commit it, or correct the policy's paths or conftest's settings", name, project.Short(c.Commit))
		}
	}
	return nil
}

type policyWriter struct {
	client      *Client
	commit, dir string
	links       map[string]string
}

// whole returns the directory for a full checkout, which only a submodule needs.
func (w policyWriter) whole() string { return w.dir + ".tree" }

func (w policyWriter) write(ctx context.Context, e git.TreeEntry) error {
	if !fs.ValidPath(e.Path) {
		return fmt.Errorf("%q is not a valid path", e.Path)
	}
	to := filepath.Join(w.dir, e.Path)
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil { //nolint:gosec // the sandbox's user reads it
		return err
	}
	switch _, missing := os.Lstat(to); {
	case e.Type == "tree":
		entries, err := w.client.Clone.ListTree(ctx, w.commit, e.Path)
		for _, below := range entries {
			err = errors.Join(err, w.write(ctx, below))
		}
		return err
	case missing == nil:
		return nil
	case e.Type == "commit":
		if _, err := os.Stat(w.whole()); err != nil {
			if err := w.client.Clone.Worktree(ctx, w.commit, w.whole()); err != nil {
				return err
			}
		}
		return os.Rename(filepath.Join(w.whole(), e.Path), to)
	case e.Mode == modeLink: // link to the final target, because links on the way may not be copied
		target, err := filepath.Rel(path.Dir(e.Path), w.links[e.Path])
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	}
	data, err := w.client.Clone.ReadBlob(ctx, e.OID)
	return errors.Join(err, os.WriteFile(to, data, 0o755)) //nolint:gosec // it may be a script
}
