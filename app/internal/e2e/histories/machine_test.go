//go:build e2e || soak

package histories

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// A machine runs programs in a directory, which is also their home. Paths are relative to it.
type machine struct {
	t   *testing.T
	dir string
}

func (m machine) check(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m machine) path(name string) string { return filepath.Join(m.dir, name) }

func (m machine) write(dir string, files map[string]string) {
	m.t.Helper()
	for name, text := range files {
		path := filepath.Join(m.dir, dir, name)
		m.check(os.MkdirAll(filepath.Dir(path), 0o700))
		m.check(os.WriteFile(path, []byte(text), 0o600))
	}
}

// read returns nothing for a missing file.
func (m machine) read(name string) []byte {
	m.t.Helper()
	text, err := os.ReadFile(m.path(name))
	if !os.IsNotExist(err) {
		m.check(err)
	}
	return text
}

func (m machine) command(dir, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(m.t.Context(), program, args...)
	cmd.Dir = m.path(dir)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + m.dir, "TMPDIR=" + m.dir, "GIT_CONFIG_NOSYSTEM=1",
		"CHECKPOINT_DISABLE=1", "GOGC=off",
	}
	return cmd
}

func (m machine) must(dir, program string, args ...string) []byte {
	m.t.Helper()
	out, err := m.command(dir, program, args...).CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
	return out
}
