package git

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

// largeCommits returns unrelated commits that have enough files to be kept as spares.
func largeCommits(t *testing.T, variants ...[]string) (c *Clone, commits []string) {
	t.Helper()
	remote := gittest.Bare(t)
	for n, pairs := range variants {
		for i := range minSpareFiles {
			pairs = append(pairs, "same/"+strconv.Itoa(i), "x")
		}
		commits = append(commits, write(t, remote, "b"+strconv.Itoa(n), pairs...))
	}
	return openClone(t, remote), commits
}

func describeFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	found, fsys := map[string]string{}, os.DirFS(dir)
	if err := fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && name != "." {
			to, _ := fs.ReadLink(fsys, name)
			data, _ := fs.ReadFile(fsys, name)
			found[name] = must[fs.FileInfo](t)(d.Info()).Mode().String() + to + " " + string(data)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return found
}

// borrow compares a borrowed worktree with a new one, and what is known of it with the disk.
func borrow(t *testing.T, c *Clone, commit string) *Borrowed {
	t.Helper()
	fresh := t.TempDir()
	if err := c.Worktree(t.Context(), commit, fresh); err != nil {
		t.Fatal(err)
	}
	b := must[*Borrowed](t)(c.Borrow(t.Context(), commit, filepath.Join(t.TempDir(), "tree")))
	if diff := cmp.Diff(describeFiles(t, fresh), describeFiles(t, b.dir)); diff != "" {
		t.Error(diff)
	}
	for name, got := range b.Files {
		if want := must[[]byte](t)(os.ReadFile(filepath.Join(fresh, name))); string(got) != string(want) {
			t.Errorf("%s is known as %q, want %q", name, got, want)
		}
	}
	for dir, got := range b.Dirs {
		want := map[string]fs.FileMode{}
		for _, e := range must[[]fs.DirEntry](t)(os.ReadDir(filepath.Join(fresh, dir))) {
			want[e.Name()] = e.Type()
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Error(dir, diff)
		}
	}
	return b
}

func TestBorrowedEqualsANewWorktree(t *testing.T) {
	t.Parallel()
	c, commits := largeCommits(t,
		[]string{"a.txt", "1\n", "run", "r", "x/y/z", "z", "d/up@", "../same", "via@", "d/up/.."},
		[]string{"a.txt", "1\n", "run*", "r", "x", "x", "d/up@", "..", "via@", "d/up/..", ".gitattributes", "*.txt eol=crlf\n"},
		[]string{"a.txt", "2\n", "run@", "../out", "x@", "same"},
	)
	for step, i := range []int{0, 1, 1, 2, 0, 2, 1, 0} {
		b := borrow(t, c, commits[i])
		if err := b.Release(); err != nil || step > 0 && len(b.Files) < minSpareFiles {
			t.Errorf("step %d reused %d files: %v", step, len(b.Files), err)
		}
	}
}

func TestDamagedSpareIsRepaired(t *testing.T) {
	t.Parallel()
	c, commits := largeCommits(t, nil)
	file := filepath.Join(c.repo.spare(0), "same", "1")
	b := borrow(t, c, commits[0])
	for _, damage := range []func() error{
		func() error { return os.WriteFile(file, []byte("y"), 0o600) },
		func() error { return os.Rename(file, file+".tf") },
		func() error { return os.Mkdir(file+".d", 0o777) },
		func() error { return os.Chmod(file, 0o400) },
		func() error { return os.Chmod(filepath.Dir(file), 0o500) },
		func() error { return errors.Join(os.Remove(file), os.Symlink("2", file)) },
	} {
		if err := errors.Join(b.Release(), damage()); err != nil {
			t.Fatal(err)
		}
		b = borrow(t, c, commits[0])
	}
}

func TestSparesAreBounded(t *testing.T) {
	t.Parallel()
	c, commits := largeCommits(t, nil)
	var all []*Borrowed
	for range maxSpares + 1 {
		all = append(all, borrow(t, c, commits[0]))
	}
	for _, b := range all {
		err := b.Release()
		if _, gone := os.Stat(b.dir); err != nil || gone == nil {
			t.Errorf("a released worktree is still there: %v", err)
		}
	}
	if kept, _ := os.ReadDir(filepath.Dir(c.repo.spare(0))); len(kept) != maxSpares {
		t.Errorf("%d spares, want %d", len(kept), maxSpares)
	}
}

func TestInventoryHasGitsOrder(t *testing.T) {
	t.Parallel()
	c, commits := largeCommits(t, []string{"a/x", "1", "a.b", "1", "a-/x", "1", "a0", "1", "ab/x", "1", "ab.c/x", "1"})
	if err := borrow(t, c, commits[0]).Release(); err != nil {
		t.Fatal(err)
	}
	found := must[inventory](t)(c.repo.takeSpare(filepath.Join(t.TempDir(), "tree")))
	if got, want := found[""].oid, must[string](t)(c.TreeOf(t.Context(), commits[0])); got != want {
		t.Errorf("the spare has the id %s, want %s", got, want)
	}
}
