//go:build e2e

package histories

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestAServerHistory(t *testing.T) {
	t.Parallel()
	newServerSuite(t).replay(t, "testdata/server/short.steps")
}

func TestStoredServerHistories(t *testing.T) {
	t.Parallel()
	s := newServerSuite(t)
	files := forgetest.Must(filepath.Glob(cmp.Or(os.Getenv("HISTORIES_STEPS"), storedHistories)))
	if len(files) == 0 {
		t.Fatal("no file matches HISTORIES_STEPS")
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".steps"), func(t *testing.T) {
			t.Parallel()
			s.replay(t, file)
		})
	}
}
