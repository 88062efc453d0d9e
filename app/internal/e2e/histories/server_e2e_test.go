//go:build e2e || soak

package histories

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// storedHistories returns the files that HISTORIES_STEPS selects, or else those of this run's level.
func storedHistories() []string {
	if pattern := os.Getenv("HISTORIES_STEPS"); pattern != "" {
		return forgetest.Must(filepath.Glob(pattern))
	}
	files := forgetest.Must(filepath.Glob(ciHistories))
	if testenv.Soak {
		files = append(files, forgetest.Must(filepath.Glob(soakHistories))...)
	}
	return files
}

func TestStoredServerHistories(t *testing.T) {
	t.Parallel()
	s := newServerSuite(t)
	files := storedHistories()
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
