//go:build e2e

package chant_test

import (
	"os"
	"os/exec"
	"testing"
)

// An empty build cache makes this slow, since it compiles the standard library for each target.
func TestLibraryBuildsForWebAssembly(t *testing.T) {
	for _, system := range []string{"js", "wasip1"} {
		cmd := exec.CommandContext(t.Context(), "go", append([]string{"build"}, library...)...)
		cmd.Env = append(os.Environ(), "GOOS="+system, "GOARCH=wasm")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", system, err, out)
		}
	}
}
