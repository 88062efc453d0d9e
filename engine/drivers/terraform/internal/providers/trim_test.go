package providers

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestTrimRemovesTheLeastRecentlyUsedThatNoRunNeeds(t *testing.T) {
	t.Parallel()
	const size = 100_000
	top, run := t.TempDir(), filepath.Join(t.TempDir(), "run")
	plans, applies := Cache{Dir: filepath.Join(top, "a", "prod-plan"), Top: top}, Cache{Dir: filepath.Join(top, "b", "prod-apply"), Top: top}
	caches, packages := []Cache{plans, plans, applies, plans, applies}, make([]Package, 5)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(os.Mkdir(run, 0o700))
	for i, c := range caches {
		p := Package{Address: "example.com/a/b", Hash: "h1:" + string(rune('a'+i))}
		p.Dir = c.stored(p)
		packages[i] = p
		check(errors.Join(os.MkdirAll(p.Dir, 0o700), os.WriteFile(filepath.Join(p.Dir, "provider"), make([]byte, size), 0o600), c.write(p)))
		if i == 1 {
			check(c.Claim(p, run))
		}
		check(os.Chtimes(c.record(p), time.Unix(int64(i+1), 0), time.Unix(int64(i+1), 0)))
	}
	check(plans.Claim(packages[0], filepath.Join(run, "ended")))
	trim := func(keep int64, want ...int) {
		t.Helper()
		check(plans.Trim(keep*size + size/2))
		var left []int
		for i, p := range packages {
			if _, err := os.Stat(p.Dir); err == nil {
				left = append(left, i)
			}
		}
		if !slices.Equal(left, want) {
			t.Fatalf("with room for %d, %v are left, want %v", keep, left, want)
		}
	}

	trim(5, 0, 1, 2, 3, 4)
	release, err := applies.Hold()
	check(err)
	trim(4, 0, 1, 2, 3, 4)
	release()
	trim(4, 0, 1, 3, 4)
	trim(2, 0, 1)
	trim(0, 1)
	check(os.Remove(run))
	trim(0)
}
