package testenv

import (
	"bytes"
	"os"
	"os/exec"
	"testing"
)

const offlineVar = "TEST_OFFLINE"

// RanOffline runs a top-level test again in a network namespace with only loopback, where a cloud's client can reach
// nothing else. It returns true after that run, and false inside it.
func RanOffline(t *testing.T) bool {
	t.Helper()
	if os.Getenv(offlineVar) != "" {
		return false
	}
	Sandbox(t)
	runChild(t, exec.CommandContext(t.Context(), "bwrap", "--dev-bind", "/", "/", "--unshare-net", "--die-with-parent",
		"--setenv", offlineVar, "1", os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$"))
	return true
}

// runChild gives t the result of a process that runs a test.
func runChild(t *testing.T, child *exec.Cmd) {
	t.Helper()
	out, err := child.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(out, []byte("--- SKIP")) {
		t.SkipNow()
	}
}
