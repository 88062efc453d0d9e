package exec

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"
)

func newTemp(t *testing.T, parent string) *TempDir {
	t.Helper()
	d, err := NewTempDir(parent, "files")
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(d.Path, "token"), "secret")
	return d
}

// abandon does what the death of a process does to its locks.
func abandon(t *testing.T, d *TempDir) {
	t.Helper()
	// A child that another test is just starting would keep a lock that is only closed.
	if err := errors.Join(flock(d.owner, syscall.LOCK_UN), d.owner.Close()); err != nil {
		t.Fatal(err)
	}
}

func wantLeft(t *testing.T, parent string, want ...string) {
	t.Helper()
	if err := RemoveAbandoned(parent); err != nil {
		t.Fatal(err)
	}
	got, err := filepath.Glob(filepath.Join(parent, "*"))
	slices.Sort(want)
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("left %q (%v), want %q", got, err, want)
	}
}

func TestOnlyAbandonedDirectoriesAreRemoved(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	live := newTemp(t, parent)
	killed := newTemp(t, parent)
	write(t, filepath.Join(killed.Path, "cache", "module"), "")
	if err := os.Chmod(filepath.Join(killed.Path, "cache"), 0o500); err != nil {
		t.Fatal(err)
	}
	abandon(t, killed)
	wantLeft(t, parent, live.Path, live.Path+ownerSuffix)

	live.Remove()
	if left, err := os.ReadDir(parent); err != nil || len(left) > 0 {
		t.Errorf("Remove left %v, %v", left, err)
	}
}

func TestOnlyOldCopiesAreRemovedWithoutAnOwnerFile(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	live := newTemp(t, parent)
	recent := filepath.Join(parent, "chant-files-1")
	old := filepath.Join(parent, "chant-files-2")
	usersOwn := filepath.Join(parent, "chant-107")
	write(t, filepath.Join(recent, "token"), "secret")
	longAgo := time.Now().Add(-2 * unownedAge)
	for _, dir := range []string{live.Path, old, usersOwn} {
		write(t, filepath.Join(dir, "token"), "secret")
		if err := os.Chtimes(dir, longAgo, longAgo); err != nil {
			t.Fatal(err)
		}
	}
	wantLeft(t, parent, live.Path, live.Path+ownerSuffix, recent, usersOwn)
	live.Remove()
}

func TestCopiesStayWhileACommandOutlivesItsProcess(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	temp := newTemp(t, parent)
	fifo := newFIFO(t)
	cmd := shell(`cat "$1"`, fifo)
	cmd.TempDirs = []*TempDir{nil, temp}
	running := supervise1(t, filepath.Join(t.TempDir(), "apply"), cmd)
	abandon(t, temp)
	wantLeft(t, parent, temp.Path, temp.Path+ownerSuffix)

	release(t, fifo)
	if _, err := running.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantLeft(t, parent)
}
