package git

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// repository has the directories and the configuration of a clone, as they were when it was opened.
type repository struct {
	cmd       *runner
	common    string // the git directory that all worktrees share
	objectDir string // holds the loose objects
	atTop     bool   // commands run in the git directory, or in the one that holds it as .git
	config    []setting
	hash      hashFormat
	residents *residentSet
}

// locate reads the configuration, the directories and the object format.
func (r *repository) locate(ctx context.Context) error {
	config, file, err := r.cmd.readConfig(ctx)
	if err != nil {
		return err
	}
	r.config = config
	// file is the path of the repository's configuration, relative to the top of the checkout. Commands usually run
	// there, so try that first.
	if (file == "config" || file == ".git/config") && !hasSetting(config, "extensions.objectformat", "") {
		dir, absErr := filepath.Abs(r.cmd.dir)
		dir, linkErr := filepath.EvalSymlinks(dir)
		r.common = filepath.Join(dir, filepath.Dir(file))
		r.objectDir = filepath.Join(r.common, "objects")
		if isRepository(r.common) && absErr == nil && linkErr == nil {
			r.atTop = true
			r.hash, err = hashNamed("sha1")
			return err
		}
	}
	out, err := r.cmd.git(ctx, "rev-parse", "--path-format=absolute", "--show-object-format", "--git-common-dir", "--git-path", "objects")
	if err != nil {
		return err
	}
	format, dirs, _ := strings.Cut(strings.TrimRight(string(out), "\n"), "\n")
	r.common, r.objectDir, _ = strings.Cut(dirs, "\n")
	r.hash, err = hashNamed(format)
	return err
}

// isRepository reports whether dir is a git directory that has no links in place of its parts.
func isRepository(dir string) bool {
	for _, name := range []string{".", "HEAD", "objects", "refs"} {
		if info, err := os.Lstat(filepath.Join(dir, name)); err != nil || info.Mode()&fs.ModeSymlink != 0 {
			return false
		}
	}
	return true
}

// gitDir is the directory that all worktrees of the repository share.
func (r *repository) gitDir() string { return r.common }
