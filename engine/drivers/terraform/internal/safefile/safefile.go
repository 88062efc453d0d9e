// Package safefile reads and writes files in directories that a repository's code can change. Such code may
// replace a file with a link or a pipe, or make it huge.
package safefile

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// maxPlanFile bounds a saved plan in bytes.
const maxPlanFile = 1 << 30

// OpenRegular opens a file without blocking. It refuses a link or a pipe.
func OpenRegular(dir *os.Root, name string) (*os.File, error) {
	f, err := dir.OpenFile(name, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", name)
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}

// ReadAtMost reads r to its end, and fails if it has more than limit bytes.
func ReadAtMost(r io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(data)) > limit {
		err = fmt.Errorf("the file exceeds its limit of %d bytes", limit)
	}
	return data, err
}

// CopyHashed writes src to a new file atomically, and returns its SHA-256 in hex. It copies because a leftover
// process may still have the original open.
func CopyHashed(dir *os.Root, name string, src io.Reader, mode os.FileMode) (string, error) {
	partial := name + ".partial"
	if err := dir.RemoveAll(partial); err != nil {
		return "", err
	}
	dst, err := dir.OpenFile(partial, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return "", err
	}
	h := sha256.New()
	n, err := io.Copy(io.MultiWriter(dst, h), io.LimitReader(src, maxPlanFile+1))
	if err == nil && n > maxPlanFile {
		err = fmt.Errorf("the saved plan exceeds its limit of %d bytes", int64(maxPlanFile))
	}
	if err = errors.Join(err, dst.Sync(), dst.Close()); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), dir.Rename(partial, name)
}

// SameHash compares in constant time.
func SameHash(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// WriteDurably writes a file atomically, with mode 0600, and syncs it to disk.
func WriteDurably(path string, data []byte) error {
	tmp, err := os.CreateTemp(filepath.Dir(path), ".new-*")
	if err != nil {
		return err
	}
	_, err = tmp.Write(data)
	if err = errors.Join(err, tmp.Sync(), tmp.Close()); err == nil {
		err = os.Rename(tmp.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(tmp.Name()))
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// Open opens a file without blocking on a pipe.
func (r FS) Open(name string) (fs.File, error) {
	return r.Root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// ReadFile reads a regular file of limited size.
func (r FS) ReadFile(name string) ([]byte, error) {
	f, err := OpenRegular(r.Root, name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return ReadAtMost(f, maxConfigFile)
}

// MakeDirs creates a directory and its missing parents for the owner of the tree.
func MakeDirs(tree *os.Root, dir string) error {
	if _, err := tree.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := MakeDirs(tree, filepath.Dir(dir)); err != nil {
		return err
	}
	return cmp.Or(tree.Mkdir(dir, 0o755), InheritOwner(tree, dir))
}

// Replace writes a new file in place of whatever has the name, even a link.
func Replace(dir *os.Root, name string, text []byte) error {
	if err := dir.RemoveAll(name); err != nil {
		return err
	}
	return dir.WriteFile(name, text, 0o644)
}

// Take moves a file out of a directory that untrusted code can write to, and returns its SHA-256.
func Take(from *os.Root, name string, to *os.Root, as string) (hash string, err error) {
	f, err := OpenRegular(from, name)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	if hash, err = CopyHashed(to, as, f, 0o400); err != nil {
		return "", err
	}
	return hash, from.Remove(name)
}

// FS reads a directory that untrusted code has written to.
type FS struct{ Root *os.Root }

// SmallLimit is the largest file that ReadSmall reads, in bytes.
const SmallLimit = 1 << 20

// ReadSmall reads a small regular file. A missing file is not an error.
func ReadSmall(tree *os.Root, rel string) (data []byte, found bool, err error) {
	f, err := OpenRegular(tree, rel)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	defer func() { _ = f.Close() }()
	data, err = ReadAtMost(f, SmallLimit)
	return data, true, err
}

// maxConfigFile bounds a file that is read into memory, in bytes.
const maxConfigFile = 64 << 20

// InheritOwner gives new files the owner of the tree that they are in. A sandbox that switches users changes the
// owner of a worktree only once, so it would miss them.
func InheritOwner(around *os.Root, dirs ...string) error {
	info, err := around.Stat(".")
	if err != nil {
		return err
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok || int(st.Uid) == os.Geteuid() {
		return nil
	}
	for _, dir := range dirs {
		if err := around.Lchown(dir, int(st.Uid), int(st.Gid)); err != nil {
			return err
		}
	}
	return nil
}

// Within reports whether an absolute path is dir or is inside it.
func Within(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsAbs(path) && filepath.IsLocal(rel)
}

// IsMissing reports whether a file is known not to exist.
func IsMissing(file string) bool {
	_, err := os.Stat(file)
	return errors.Is(err, fs.ErrNotExist)
}

// Exists reports whether a tree has a path. It does not follow a link.
func Exists(checkout fs.FS, p string) bool {
	if !fs.ValidPath(p) {
		return false
	}
	_, err := fs.Lstat(checkout, p)
	return err == nil
}
