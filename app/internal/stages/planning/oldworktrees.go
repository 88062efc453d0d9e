package planning

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// savedByDriver ends the name of a directory of worktrees whose plans' files the driver
// saves and restores.
const savedByDriver = ".2"

// restorePlanFiles serves an apply that an earlier release planned: the files of its plans are
// only in their worktrees.
func (t *worktrees) restorePlanFiles(member, fresh string) error {
	if t.written == "" || strings.HasSuffix(t.written, savedByDriver) {
		return nil
	}
	return addWritten(filepath.Join(t.written, SafeName(member)), fresh)
}

// addWritten copies the regular files that a plan created into a fresh worktree. It never replaces
// committed files or follows links, and skips Terraform's own files.
func addWritten(planned, fresh string) error {
	from, err := os.OpenRoot(planned)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the plan's worktree does not exist
	}
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenRoot(fresh)
	if err != nil {
		return err
	}
	defer to.Close()
	return fs.WalkDir(from.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && e.Name() == ".terraform":
			return fs.SkipDir
		case !e.Type().IsRegular():
			return nil
		}
		if _, err := to.Lstat(name); err == nil {
			return nil
		}
		return copyBetween(from, to, name)
	})
}

func copyBetween(from, to *os.Root, name string) error {
	in, err := from.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	if err := to.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	out, err := to.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
