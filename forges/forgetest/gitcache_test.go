package forgetest

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

func TestRefsThatMoveWithoutTheForgeAreSeen(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	first := Must(w.repo.Head("main"))
	second := Must(w.repo.Commit("main", map[string]string{"a.tf": "a = 2\n"}, w.alice))
	for _, want := range []string{first, second, first} {
		git(t, w.repo.Dir(), "update-ref", "refs/heads/main", want)
		git(t, w.repo.Dir(), "pack-refs", "--all")
		if got := Must(w.repo.Head("main")); got != want {
			t.Errorf("main is at %s, want %s", got, want)
		}
	}
}

func TestARefThatCameAndWentChangesTheDigest(t *testing.T) {
	t.Parallel()
	dir := newWorld(t).repo.Dir()
	old := time.Unix(1, 0) // the file system's clock is coarse
	if err := os.Chtimes(filepath.Join(dir, "refs", "heads"), old, old); err != nil {
		t.Fatal(err)
	}
	before := Must(refsDigest(dir))
	git(t, dir, "update-ref", "refs/heads/brief", "main")
	git(t, dir, "update-ref", "-d", "refs/heads/brief")
	if Must(refsDigest(dir)) == before {
		t.Error("the digest is the same, so a query in between would be stored")
	}
}

func TestManyRefsAreNotReadForEachQuery(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	first := Must(w.repo.Head("main"))
	for i := range maxRefFiles {
		if err := os.WriteFile(filepath.Join(w.repo.Dir(), "refs", "heads", strconv.Itoa(i)), []byte(first+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := refsDigest(w.repo.Dir()); !errors.Is(err, errTooManyRefs) {
		t.Errorf("got %v, want %v", err, errTooManyRefs)
	}
	if second := Must(w.repo.Commit("main", map[string]string{"a.tf": "a = 2\n"}, w.alice)); Must(w.repo.Head("main")) != second {
		t.Error("main has not moved")
	}
}
