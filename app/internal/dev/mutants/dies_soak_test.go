//go:build soak

package mutants

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"sync/atomic"
	"testing"
)

var killed atomic.Int64

// TestMain runs more mutants than there are cores, since some die by an idle timeout.
func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", strconv.Itoa(runtime.GOMAXPROCS(0)+2)) // the command line is parsed later
	m.Run()
	fmt.Fprintf(os.Stdout, "%d of all %d mutants were killed\n", killed.Load(), len(mutants()))
}

func TestEveryMutantDies(t *testing.T) {
	t.Parallel()
	j := &judge{t: t}
	for _, m := range selected(t, os.Getenv) {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			path, text := m.mutate(t)
			killer, err := j.killer(m, overlay(t, path, text))
			if err != nil {
				t.Fatalf("%q became %q: %v", m.old, m.new, err)
			}
			killed.Add(1)
			t.Log("killed by", killer)
		})
	}
}

// overlay has the toolchain read text in place of a file.
func overlay(t *testing.T, path, text string) string {
	t.Helper()
	file, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	broken := filepath.Join(dir, "broken.go")
	replace, err := json.Marshal(map[string]map[string]string{"Replace": {file: broken}})
	if err != nil {
		t.Fatal(err)
	}
	overlay := filepath.Join(dir, "overlay.json")
	for path, data := range map[string][]byte{
		broken:  []byte(text),
		overlay: replace,
	} {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return overlay
}
