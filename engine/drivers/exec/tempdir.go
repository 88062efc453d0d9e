package exec

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

// ownerSuffix ends the name of the file that a TempDir's process keeps locked. It lists the directories of the
// supervised commands that use the TempDir. It is beside the TempDir, where no sandboxed command can change it.
const ownerSuffix = ".owner"

// TempDir is a temporary directory for secrets. If its process is killed, RemoveAbandoned removes it.
type TempDir struct {
	Path string

	owner *os.File
}

// NewTempDir makes a directory named chant-KIND-NUMBER. An empty parent is the system's temporary directory.
func NewTempDir(parent, kind string) (*TempDir, error) {
	owner, err := newOwnerFile(parent, "chant-"+kind+"-*"+ownerSuffix)
	if err != nil {
		return nil, err
	}
	path := strings.TrimSuffix(owner.Name(), ownerSuffix)
	if err := os.Mkdir(path, 0o700); err != nil {
		return nil, errors.Join(err, os.Remove(owner.Name()), owner.Close())
	}
	return &TempDir{Path: path, owner: owner}, nil
}

// newOwnerFile tries again if RemoveAbandoned takes the file before it is locked.
func newOwnerFile(parent, pattern string) (*os.File, error) {
	for {
		owner, err := os.CreateTemp(parent, pattern)
		if err != nil {
			return nil, err
		}
		if err := flock(owner, syscall.LOCK_EX); err != nil {
			return nil, errors.Join(err, os.Remove(owner.Name()), owner.Close())
		}
		if _, err := os.Lstat(owner.Name()); !errors.Is(err, fs.ErrNotExist) {
			return owner, nil
		}
		_ = owner.Close()
	}
}

// Remove deletes the directory. It does nothing to a nil one.
func (d *TempDir) Remove() {
	if d == nil {
		return
	}
	_ = removeOwned(d.Path) // the owner file then stays, so RemoveAbandoned tries again
	_ = d.owner.Close()
}

func removeOwned(dir string) error {
	err := os.RemoveAll(dir)
	if errors.Is(err, fs.ErrPermission) {
		makeWritable(dir)
		err = os.RemoveAll(dir)
	}
	if err != nil {
		return err
	}
	return os.RemoveAll(dir + ownerSuffix)
}

// makeWritable opens the directories that a command has made read-only, as Go does with its module cache.
func makeWritable(dir string) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return
	}
	defer func() { _ = root.Close() }()
	_ = fs.WalkDir(root.FS(), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			_ = root.Chmod(path, 0o700) // the removal reports a failure
		}
		return nil
	})
}

// keepFor protects dirs from RemoveAbandoned while the command in the directory supervised runs. That command outlives
// this process if this one is killed.
func keepFor(supervised string, dirs []*TempDir) error {
	supervised, err := filepath.Abs(supervised)
	if err != nil {
		return err
	}
	for _, d := range dirs {
		if d == nil {
			continue
		}
		if _, err := d.owner.WriteString(supervised + "\n"); err != nil {
			return err
		}
	}
	return nil
}

var (
	ownerName = regexp.MustCompile(`^chant-[a-z]+-\d+\.owner$`)
	filesName = regexp.MustCompile(`^chant-files-\d+$`)
)

// unownedAge is how long a directory of credential copies without an owner file is kept. An earlier release made it, and
// may still use it.
const unownedAge = 24 * time.Hour

// RemoveAbandoned removes this user's TempDirs whose process has ended, unless a supervised command still uses them.
// An empty parent is the system's temporary directory.
func RemoveAbandoned(parent string) error {
	parent = cmp.Or(parent, os.TempDir())
	entries, err := os.ReadDir(parent)
	errs := []error{err}
	for _, e := range entries {
		path := filepath.Join(parent, e.Name())
		switch {
		case ownerName.MatchString(e.Name()):
			errs = append(errs, removeIfAbandoned(path))
		case filesName.MatchString(e.Name()) && isOldAndUnowned(path):
			errs = append(errs, os.RemoveAll(path))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("removing the temporary files of an ended process: %w", err)
	}
	return nil
}

func removeIfAbandoned(ownerPath string) error {
	if info, ours := ownEntry(ownerPath); !ours || !info.Mode().IsRegular() {
		return nil
	}
	owner, err := os.OpenFile(ownerPath, os.O_RDWR|syscall.O_NOFOLLOW, 0)
	if errors.Is(err, fs.ErrNotExist) { // its process has just removed it
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = owner.Close() }()
	if used, err := isInUse(owner); used || err != nil {
		return err
	}
	return removeOwned(strings.TrimSuffix(ownerPath, ownerSuffix))
}

// isInUse reports whether a TempDir's process, or a supervised command that uses the TempDir, still runs. It takes the
// lock of the owner file if that is free.
func isInUse(owner *os.File) (bool, error) {
	err := flock(owner, syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, ErrRunning) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	supervised, err := io.ReadAll(owner)
	if err != nil {
		return false, err
	}
	for dir := range strings.Lines(string(supervised)) {
		if running, err := anyLocked(strings.TrimSuffix(dir, "\n")); running || err != nil {
			return running, err
		}
	}
	return false, nil
}

func isOldAndUnowned(dir string) bool {
	info, ours := ownEntry(dir)
	if !ours || !info.IsDir() || time.Since(info.ModTime()) < unownedAge {
		return false
	}
	_, err := os.Lstat(dir + ownerSuffix)
	return errors.Is(err, fs.ErrNotExist)
}

// ownEntry reports whether this user owns a path. Others can write to the temporary directory too.
func ownEntry(path string) (info fs.FileInfo, ours bool) {
	info, err := os.Lstat(path)
	if err != nil {
		return nil, false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return info, ok && int(stat.Uid) == os.Geteuid()
}
