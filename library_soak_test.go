//go:build soak

package chant_test

import (
	"os"
	"os/exec"
	"testing"
)

// An empty build cache makes this slow, since it compiles the standard library for the target.
func TestLibraryBuildsForWebAssembly(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"build"}, library...)...)
	cmd.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
