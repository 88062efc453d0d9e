//go:build soak

package mutants

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// binary is the compiled tests of one package.
type binary struct {
	pkg, file string
	flags     []string
}

// build compiles the tests of a package into dir. on is the variable that turns a mutant on, or empty.
func build(ctx context.Context, pkg, overlay, on, dir string) (binary, error) {
	b := binary{pkg: pkg, file: filepath.Join(dir, filepath.Base(pkg)+".test")}
	link := "-ldflags=-s -w"
	if on != "" {
		link += " -X " + on + "=on"
	}
	args := []string{"test", "-c", "-o", b.file, "-overlay=" + overlay, "-vet=off", "-tags=soak", link}
	cmd := exec.CommandContext(ctx, "go", append(args, pkg)...)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return b, fmt.Errorf("%w: %w\n%s", errNoBuild, err, out)
	}
	if usesRapid(pkg) {
		b.flags = append(b.flags, "-rapid.nofailfile", "-rapid.shrinktime=1ms") // nobody reads what kills a mutant
	}
	if pkg == "./app/internal/e2e/soundness" {
		b.flags = append(b.flags, "-patience=2m") // many times what it takes where nothing waits in vain
	}
	return b, nil
}

func usesRapid(pkg string) bool {
	files, _ := filepath.Glob(filepath.Join(root, pkg, "*_test.go")) // the pattern is valid
	return slices.ContainsFunc(files, func(file string) bool {
		text, err := os.ReadFile(file)
		return err == nil && strings.Contains(string(text), "pgregory.net/rapid")
	})
}

// result is one run of a binary.
type result struct {
	passed, failed []string          // in the order in which they ended
	output         map[string][]byte // of each test; "" has all
	err            error
}

// run runs the tests that match a pattern, until one fails.
func (b binary) run(ctx context.Context, pattern string, flags ...string) result {
	args := []string{"tool", "test2json", b.file, "-test.v=test2json", "-test.failfast", "-test.timeout=10m", "-test.run=" + pattern}
	cmd := exec.CommandContext(ctx, "go", slices.Concat(args, b.flags, flags)...)
	cmd.Dir = filepath.Join(root, b.pkg)
	out, err := cmd.Output()
	r := result{output: map[string][]byte{}, err: err}
	for events := json.NewDecoder(bytes.NewReader(out)); events.More(); {
		var e struct{ Action, Test, Output string }
		if err := events.Decode(&e); err != nil {
			return result{err: errors.Join(r.err, err)}
		}
		r.output[""] = append(r.output[""], e.Output...)
		if e.Test == "" {
			continue
		}
		r.output[e.Test] = append(r.output[e.Test], e.Output...)
		switch {
		case e.Action == "pass":
			r.passed = append(r.passed, e.Test)
		// test2json also blames a crash or a timeout on the test that printed last.
		case e.Action == "fail" && bytes.Contains(r.output[e.Test], []byte("--- FAIL: "+e.Test+" (")):
			r.failed = append(r.failed, e.Test)
		}
	}
	return r
}
