package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestCPUTimeIncludesOrphans(t *testing.T) {
	dir := t.TempDir()
	times := filepath.Join(dir, "times")
	// The orphan is killed once it has used a second. The test binary, here a shell, waits until it is gone.
	const orphan = "#!/bin/sh\n" + `: >times; (sh -c 'ulimit -t 1; while :; do :; done' & echo $! >pid); while kill -0 $(cat pid); do sleep 0.1; done`
	if err := os.WriteFile(filepath.Join(dir, "test"), []byte(orphan), 0o755); err != nil {
		t.Fatal(err)
	}
	wrapper := exec.CommandContext(t.Context(), os.Args[0], measureArg, "./test")
	wrapper.Dir, wrapper.Env = dir, append(os.Environ(), timesVar+"="+times)
	if out, err := wrapper.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	recorded, err := os.ReadFile(times)
	var seconds float64
	if _, scanErr := fmt.Sscan(string(recorded), &seconds); err != nil || scanErr != nil || seconds < 0.9 {
		t.Errorf("recorded %q, %v; want a second", recorded, err)
	}
}
