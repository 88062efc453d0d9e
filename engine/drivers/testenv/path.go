package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// OnPath makes sure that the code under test finds a program by name. The test must not be
// parallel.
func OnPath(t testing.TB, name string) {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		t.Setenv("PATH", os.Getenv("PATH")+string(filepath.ListSeparator)+filepath.Dir(Program(t, name)))
	}
}
