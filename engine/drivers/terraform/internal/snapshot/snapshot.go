// Package snapshot finds what a process changed in a directory and repeats those changes
// in another. Both directories are untrusted: links are copied, never followed.
package snapshot

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// Listing maps slash-separated paths to their status.
type Listing map[string]status

// status includes the change time, which a program cannot set back.
type status struct {
	mode          fs.FileMode
	size, changed int64
}

// List lists dir and the files, directories and links in it. A missing dir is empty.
func List(root *os.Root, dir string) (Listing, error) {
	l := Listing{}
	return l, l.add(root, dir)
}

func (l Listing) add(root *os.Root, name string) error {
	info, err := root.Lstat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode().IsRegular() || info.Mode().Type() == fs.ModeSymlink:
		var st unix.Stat_t // fs.FileInfo has no portable change time
		err := unix.Lstat(filepath.Join(root.Name(), name), &st)
		l[name] = status{info.Mode(), info.Size(), st.Ctim.Nano()}
		return err
	case !info.IsDir():
		return nil
	}
	l[name] = status{mode: info.Mode()}
	dir, err := root.OpenFile(name, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	names, err := dir.Readdirnames(-1)
	err = errors.Join(err, dir.Close())
	for i := 0; err == nil && i < len(names); i++ {
		err = l.add(root, path.Join(name, names[i]))
	}
	return err
}

// Stamp is a short text that changes when anything in dir does.
func Stamp(dir string) (string, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return "", err
	}
	defer func() { _ = root.Close() }()
	l, err := List(root, ".")
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, l))), err
}

// Names are the paths, each directory before its content.
func (l Listing) Names() []string { return slices.Sorted(maps.Keys(l)) }

// Since returns the paths that were written and removed since an earlier listing.
func (l Listing) Since(before Listing) (written, removed []string) {
	written = slices.DeleteFunc(l.Names(), func(name string) bool { return l[name] == before[name] })
	removed = slices.DeleteFunc(before.Names(), func(name string) bool { _, ok := l[name]; return ok })
	return written, removed
}

// Copy copies the named entries with their modes and times, and replaces what is in
// their place. The copies belong to the owner of to.
func Copy(from, to *os.Root, names []string) error {
	top, err := to.Stat(".")
	if err != nil {
		return err
	}
	c := copier{from: from, to: to, done: map[string]bool{".": true}}
	if st, ok := top.Sys().(*syscall.Stat_t); ok && int(st.Uid) != os.Geteuid() {
		c.owner = st
	}
	for _, name := range names {
		if err := c.copy(name); err != nil {
			return err
		}
	}
	return nil
}

type copier struct {
	from, to *os.Root
	done     map[string]bool
	owner    *syscall.Stat_t // nil for this process
}

func (c copier) copy(name string) error {
	if c.done[name] {
		return nil
	}
	c.done[name] = true
	if err := c.copy(path.Dir(name)); err != nil {
		return err
	}
	info, err := c.from.Lstat(name)
	if err != nil {
		return err
	}
	if old, err := c.to.Lstat(name); err == nil && (!old.IsDir() || !info.IsDir()) {
		// This fails on a directory that still has content, which protects that content.
		if err := c.to.Remove(name); err != nil {
			return err
		}
	}
	switch info.Mode().Type() {
	case fs.ModeDir:
		err = errors.Join(c.to.MkdirAll(name, 0o700), c.to.Chmod(name, info.Mode().Perm()|0o700))
	case fs.ModeSymlink:
		var target string
		if target, err = c.from.Readlink(name); err == nil {
			err = c.to.Symlink(target, name)
		}
	default:
		err = c.file(name, info)
	}
	if err == nil && c.owner != nil {
		err = c.to.Lchown(name, int(c.owner.Uid), int(c.owner.Gid))
	}
	return err
}

func (c copier) file(name string, info fs.FileInfo) error {
	in, err := c.from.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	out, err := c.to.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.CopyN(out, in, info.Size())
	return errors.Join(err, out.Chmod(info.Mode().Perm()), out.Close(), c.to.Chtimes(name, info.ModTime(), info.ModTime()))
}

// Remove removes the sorted entries. A directory that still has content stays.
func Remove(root *os.Root, names []string) error {
	for _, name := range slices.Backward(names) {
		if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTEMPTY) {
			return err
		}
	}
	return nil
}
