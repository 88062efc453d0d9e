package stage

import (
	"os"
	"testing"
)

func TestACopyOfTheStateDirectoryIsAnotherMachine(t *testing.T) {
	t.Parallel()
	id := func(dir string) string {
		got, err := directoryID(dir)
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	dir, copied := t.TempDir(), t.TempDir()
	first := id(dir)
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	if id(dir) != first || id(copied) == first {
		t.Errorf("the IDs are %s, then %s, and %s for the copy", first, id(dir), id(copied))
	}
}
