//go:build e2e || soak

package app

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestAServerRemovesAbandonedCopiesAtItsStart(t *testing.T) {
	stateDir := t.TempDir()
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	live := forgetest.Must(exec.NewTempDir("", "files"))
	defer live.Remove()
	killed := filepath.Join(temp, "chant-files-1")
	if err := errors.Join(os.Mkdir(killed, 0o700), os.WriteFile(killed+".owner", nil, 0o600)); err != nil {
		t.Fatal(err)
	}

	startBehindProxy(t, stateDir, filepath.Join(stateDir, "chant.db"))
	if _, err := os.Stat(killed); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the copies of a killed process: %v", err)
	}
	if _, err := os.Stat(live.Path); err != nil {
		t.Errorf("the copies of a live process: %v", err)
	}
}
