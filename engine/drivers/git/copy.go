package git

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// CopyWorktree copies directories of an unmodified result of Worktree, which is cheaper than exporting the
// commit again. to must not exist. dirs are relative to the worktree and must not overlap; "." is all of it.
// Links are copied as they are, because Worktree has checked them. After an error, the caller must remove to.
func CopyWorktree(from, to string, dirs ...string) error {
	if err := os.Mkdir(to, 0o755); err != nil { //nolint:gosec // a tool under another user reads it
		return fmt.Errorf("copying a worktree: %w", err)
	}
	for _, dir := range dirs {
		dir = filepath.FromSlash(dir)
		copied := filepath.Join(to, dir)
		err := os.MkdirAll(copied, 0o777) //nolint:gosec // the umask decides, as in Worktree
		if err == nil {
			err = copyDirectory(filepath.Join(from, dir), copied)
		}
		if err != nil {
			return fmt.Errorf("copying a worktree: %w", err)
		}
	}
	return nil
}

func copyDirectory(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		source, copied := filepath.Join(from, e.Name()), filepath.Join(to, e.Name())
		switch {
		case e.IsDir():
			if err := os.Mkdir(copied, 0o777); err != nil { //nolint:gosec // the umask decides, as in Worktree
				return err
			}
			err = copyDirectory(source, copied)
		case e.Type() == fs.ModeSymlink:
			err = copyLink(source, copied)
		case e.Type().IsRegular():
			err = copyFile(source, copied)
		default:
			err = fmt.Errorf("%s is not a file of a commit", source)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func copyLink(from, to string) error {
	target, err := os.Readlink(from)
	if err != nil {
		return err
	}
	return os.Symlink(target, to)
}

// copyFile shares the blocks where the file system can.
func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	info, err := in.Stat()
	if err != nil {
		return err
	}
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
