package testenv

import (
	"os"
	"os/exec"
	"testing"
)

// AlsoWithOpenTofu repeats a top-level test with OpenTofu as the planner, in a child process.
// It does nothing if TEST_PLANNER chooses the planner, or if OpenTofu is the default already.
func AlsoWithOpenTofu(t *testing.T) {
	t.Helper()
	if os.Getenv("TEST_PLANNER") != "" {
		return
	}
	if _, err := Find("terraform"); err != nil {
		return
	}
	pattern := "^" + t.Name() + "$"
	t.Run("OpenTofu", func(t *testing.T) {
		t.Parallel()
		Program(t, "tofu")
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run="+pattern)
		child.Env = append(child.Environ(), "TEST_PLANNER=tofu")
		runChild(t, child)
	})
}
