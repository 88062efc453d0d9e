//go:build soak

package histories

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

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

func TestRandomServerHistories(t *testing.T) {
	t.Parallel()
	s := newServerSuite(t)
	for i := range setting("HISTORIES_SERVER", setting("HISTORIES", 200)) {
		seed := setting("RAPID_SEED", 1) + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s.try(t, generateServerHistory(seed), int(setting("HISTORIES_SHRINK", 20)))
		})
	}
}
