package git

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// Reading a worktree costs a fraction of writing and removing one, so a clone keeps a few spares.
// Nothing is recorded about a spare: a file stays only if its bytes have the id that the commit names.
const (
	maxSpares     = 4
	maxSpareSize  = 128 << 20 // bytes
	minSpareFiles = 200       // a smaller worktree is quick to write again
)

// Borrowed is a worktree that may be made from an earlier one.
type Borrowed struct {
	// Dirs has the type of each directory entry, and Files the content of regular files, by path. They are only a
	// cache: any path may be missing.
	Dirs  map[string]map[string]fs.FileMode
	Files map[string][]byte

	repo *repository
	dir  string
	keep bool
}

// CacheDir is a directory in the git directory, for data that may be deleted at any time.
func (c *Clone) CacheDir() string { return c.repo.cacheDir() }

func (r *repository) cacheDir() string { return filepath.Join(r.gitDir(), "chant", "cache") }

// spare returns the path of a spare worktree. Its parent's name makes Terragrunt skip it when it searches for
// units.
func (r *repository) spare(i int) string {
	return filepath.Join(r.cacheDir(), ".terragrunt-cache", strconv.Itoa(i))
}

// Borrow is Worktree, but writes only what differs from a released worktree. dir must be absent,
// and its parent must exist.
func (c *Clone) Borrow(ctx context.Context, commit, dir string) (*Borrowed, error) {
	present, err := c.repo.takeSpare(dir)
	if err != nil {
		return nil, fmt.Errorf("making the worktree: %w", err)
	}
	x := &export{top: c, clone: c, commit: commit, present: present, listed: map[string][]entry{}}
	if err := x.into(ctx, dir); err != nil {
		return nil, err
	}
	b := &Borrowed{repo: c.repo, dir: dir, Dirs: make(map[string]map[string]fs.FileMode, len(x.listed)), Files: make(map[string][]byte, len(present))}
	for at, entries := range x.listed {
		b.list(filepath.Clean(at), entries)
	}
	for at, it := range present {
		x.size += it.size
		if it.data != nil {
			b.Files[at] = it.data
		}
	}
	b.keep = len(x.files) >= minSpareFiles && x.size <= maxSpareSize && !x.incomplete
	return b, nil
}

func (b *Borrowed) list(dir string, entries []entry) {
	types := make(map[string]fs.FileMode, len(entries))
	for _, e := range entries {
		switch {
		case e.mode == modeGitlink, !fs.ValidPath(e.name): // a submodule may have been left out
			return
		case e.isTree():
			types[e.name] = fs.ModeDir
		case e.mode == modeLink:
			types[e.name] = fs.ModeSymlink
		default:
			types[e.name] = 0
		}
	}
	if fs.ValidPath(dir) {
		b.Dirs[dir] = types
	}
}

// Release keeps the worktree as a spare, or removes it. Nothing may use it any more.
func (b *Borrowed) Release() error {
	if b.keep && os.MkdirAll(filepath.Dir(b.repo.cacheDir()), 0o711) == nil && os.MkdirAll(filepath.Dir(b.repo.spare(0)), 0o700) == nil { //nolint:gosec // the sandbox's user must reach the run directories inside
		for i := range maxSpares {
			if os.Rename(b.dir, b.repo.spare(i)) == nil {
				return nil
			}
		}
	}
	return RemoveWorktree(b.dir)
}

// takeSpare moves a spare to dir, or else leaves dir empty. Only one process can win a rename.
func (r *repository) takeSpare(dir string) (inventory, error) {
	s, found := &inspection{hash: r.hash, dir: dir}, inventory{}
	if err := os.Mkdir(dir, 0o777); err != nil { //nolint:gosec // its mode reveals the umask
		return nil, err
	}
	err := unix.Stat(dir, &s.fresh)
	for i := 0; i < maxSpares && err == nil; i++ {
		if unix.Rename(r.spare(i), dir) != nil { // os.Rename replaces no directory
			continue
		}
		if found[""], err = s.directory(found, unix.AT_FDCWD, dir, ""); err == nil {
			return found, nil
		}
		return nil, errors.Join(RemoveWorktree(dir), os.Mkdir(dir, 0o755)) //nolint:gosec // as in Worktree
	}
	return nil, err
}

// entries lists a tree, and removes from its directory what the tree does not have.
func (x *export) entries(ctx context.Context, oid, at string) ([]entry, error) {
	have := x.present[at]
	if have != nil && have.oid == oid {
		return have.entries, nil
	}
	t, err := x.clone.objects.readTree(ctx, oid)
	if err != nil {
		return nil, err
	}
	if have == nil {
		return t.entries(), nil
	}
	wanted, byName := t.entries(), make(map[string]entry, len(t.starts))
	for _, e := range wanted {
		if _, twice := byName[e.name]; twice {
			return nil, fmt.Errorf("%w: it has %q twice", errBadTree, e.name)
		}
		byName[e.name] = e
	}
	for _, e := range have.entries {
		want := byName[e.name]
		bothDirs := want.isTree() && e.isTree()
		if want == e || bothDirs {
			continue
		}
		x.present.forget(join(at, e.name))
		if err := x.root.RemoveAll(join(at, e.name)); err != nil {
			return nil, err
		}
	}
	return wanted, nil
}

// rewritten records the files that a conversion has changed, so that their cached content is not used.
func (x *export) rewritten(files []string) error {
	for _, file := range files {
		info, err := x.root.Lstat(join(x.prefix, file))
		if err != nil {
			return err
		}
		x.size += info.Size()
		delete(x.present, file)
	}
	return nil
}
