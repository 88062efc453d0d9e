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
	// The orphan exits once it has used a second. It reads that from /proc, because ulimit -t counts sampled
	// ticks and can end it early on a busy machine. The test binary, here a shell, waits until it is gone.
	const spin = `while read -r stat </proc/self/stat; set -- $stat; [ $((${14} + ${15})) -lt 100 ]; do :; done`
	const orphan = "#!/bin/sh\n: >times; (sh -c '" + spin + "' & echo $! >pid); while kill -0 $(cat pid); do sleep 0.1; done"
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
	if _, scanErr := fmt.Sscan(string(recorded), &seconds); err != nil || scanErr != nil || seconds < 1 {
		t.Errorf("recorded %q, %v; want a second", recorded, err)
	}
}
