package git

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// OutsideLink replaces the target of a link that leaves the checkout. It can never resolve.
const OutsideLink = "/dev/null/outside-the-repository"

// Worktree writes the files of a commit into dir, which must be empty or absent, as a recursive
// checkout would: with submodules, LFS content and .gitattributes conversions, but without .git.
// No hook or other filter runs. Content that cannot be fetched is a *ContentError.
//
// A symbolic link that leads out of dir is written as a link to OutsideLink. Reading it fails,
// where a missing file could go unnoticed.
//
// After an error the directory holds part of the files; remove it.
func (c *Clone) Worktree(ctx context.Context, commit, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // a tool under another user reads it
		return fmt.Errorf("making the worktree: %w", err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		return errors.Join(err, fmt.Errorf("creating the worktree: %s is not empty", dir))
	}
	return (&export{top: c, clone: c, commit: commit}).into(ctx, dir)
}

func (x *export) into(ctx context.Context, dir string) error {
	root, err := os.OpenRoot(dir) // so that no write follows a link out of dir
	if err != nil {
		return fmt.Errorf("making the worktree: %w", err)
	}
	defer func() { _ = root.Close() }()

	x.root = root
	if err := x.run(ctx); err != nil {
		return fmt.Errorf("exporting %s: %w", x.commit, err)
	}
	return x.checkLinks()
}

// RemoveWorktree removes a worktree, even if it has read-only directories.
func RemoveWorktree(dir string) error {
	if err := os.RemoveAll(dir); err == nil {
		return nil
	}
	// Errors are ignored, because the removal below reports what is left.
	_ = filepath.WalkDir(dir, func(p string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			_ = os.Chmod(p, 0o700) //nolint:gosec // a directory about to be removed
		}
		return nil
	})
	if err := os.RemoveAll(dir); err != nil {
		return fmt.Errorf("removing the worktree: %w", err)
	}
	return nil
}

// export writes the files of one commit to a directory.
type export struct {
	top    *Clone // the outermost repository
	clone  *Clone
	commit string
	root   *os.Root
	prefix string // the submodule's directory in root, "" for top

	// present has the files that are already in root.
	present inventory
	// listed collects the entries of each directory, unless it is nil.
	listed map[string][]entry
	size   int64 // bytes written
	// incomplete says that content was skipped.
	incomplete bool

	submodules []TreeEntry
	files      []TreeEntry
	links      []TreeEntry // written after all files, so that none is in their way
}

func (x *export) run(ctx context.Context) error {
	tree, err := x.clone.TreeOf(ctx, x.commit)
	if err != nil {
		return err
	}
	if err := x.directory(ctx, tree, x.prefix); err != nil {
		return err
	}
	if err := x.write(ctx); err != nil {
		return err
	}
	if err := x.convert(ctx, tree); err != nil {
		return err
	}
	return x.writeSubmodules(ctx)
}

// relative turns a path in root into a path in the exported repository.
func (x *export) relative(name string) string { return strings.TrimPrefix(name, x.prefix+"/") }

// directory makes a directory and all below, and notes the files.
func (x *export) directory(ctx context.Context, tree, at string) error {
	entries, err := x.entries(ctx, tree, at)
	if err != nil {
		return fmt.Errorf("directory %q: %w", at, err)
	}
	if x.listed != nil {
		x.listed[at] = entries
	}
	for _, e := range entries {
		if err := checkName(e.name); err != nil {
			return fmt.Errorf("directory %q: %w", at, err)
		}
		t := treeEntry(e, at)
		switch {
		case t.Type == "tree" || t.Type == "commit":
			if x.present[t.Path] == nil {
				if err := x.root.Mkdir(t.Path, 0o777); err != nil {
					return err
				}
			}
			if t.Type == "commit" {
				x.submodules = append(x.submodules, t)
			} else if err := x.directory(ctx, t.OID, t.Path); err != nil {
				return err
			}
		case t.Mode == modeLink:
			x.links = append(x.links, t)
		default:
			x.files = append(x.files, t)
		}
	}
	return nil
}

// write writes all files and links. It sends its requests to git cat-file ahead of reading the replies.
func (x *export) write(ctx context.Context) error {
	all := slices.DeleteFunc(slices.Concat(x.files, x.links), func(e TreeEntry) bool { return x.present[e.Path] != nil })
	if len(all) == 0 {
		return nil
	}
	var questions strings.Builder
	for _, e := range all {
		questions.WriteString("contents " + e.OID + "\n")
	}
	return x.clone.objects.cat.stream(ctx, func(v *conversation) error {
		go func() { _ = v.send(questions.String()) }() // the reading side sees a failure
		for _, e := range all {
			if err := x.writeFile(v, e); err != nil {
				return fmt.Errorf("writing %s: %w", e.Path, cmp.Or(context.Cause(ctx), err))
			}
		}
		return nil
	})
}

func (x *export) writeFile(v *conversation, e TreeEntry) error {
	o, size, err := v.header(e.OID)
	if err != nil {
		return err
	}
	if o.kind != "blob" {
		return fmt.Errorf("object %s is a %s, not a blob", e.OID, o.kind)
	}
	x.size += size
	if e.Mode == modeLink {
		return x.writeLink(v, e, size)
	}
	mode := fs.FileMode(0o666) // the umask decides, as it does for git
	if e.Mode == modeExec {
		mode = 0o777
	}
	f, err := x.root.OpenFile(e.Path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.CopyN(f, v.in, size)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	_, err = v.in.Discard(1)
	return err
}

// maxLinkTarget is the longest target a file system takes, in bytes.
const maxLinkTarget = 4096

func (x *export) writeLink(v *conversation, e TreeEntry, size int64) error {
	if size > maxLinkTarget {
		return fmt.Errorf("its link target is %d bytes long", size)
	}
	target := make([]byte, size+1)
	if _, err := io.ReadFull(v.in, target); err != nil {
		return err
	}
	return x.root.Symlink(confined(e.Path, string(target[:size])), e.Path)
}

// confined returns the target to write for a link: to, or OutsideLink if that leaves the worktree.
func confined(link, to string) string {
	if path.IsAbs(to) || leavesRoot(path.Dir(link), to) {
		return OutsideLink
	}
	return to
}

// leavesRoot reports whether a link's target leads out of the worktree. It looks only at the text, so the target
// need not exist.
func leavesRoot(dir, target string) bool {
	to := path.Join(dir, target)
	return to == ".." || strings.HasPrefix(to, "../")
}

// checkLinks disables the links that lead out of the worktree through another link.
func (x *export) checkLinks() error {
	for _, e := range x.links {
		_, err := x.root.Stat(e.Path)
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := errors.Join(x.root.Remove(e.Path), x.root.Symlink(OutsideLink, e.Path)); err != nil {
			return fmt.Errorf("disabling the link %s: %w", e.Path, err)
		}
	}
	return nil
}
