// Command testrun runs one of the Makefile's test suites. It ends with the skipped
// tests and their reasons, and with CI=true it fails if there are any.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: testrun test|race|e2e|soak PACKAGE...")
		os.Exit(2)
	}
	r := newReport(os.Stdout)
	if err := runSuite(context.Background(), r, os.Args[1], os.Args[2:]); err != nil {
		r.failures = append(r.failures, err.Error())
	}
	if !r.finish(os.Getenv("CI") == "true") {
		os.Exit(1)
	}
}

func runSuite(ctx context.Context, r *report, suite string, patterns []string) error {
	runs, err := plan(ctx, suite, patterns)
	cache := cacheFlag(suite)
	for _, run := range runs {
		if len(run.packages) > 0 {
			run.flags = append(run.flags, cache)
			err = errors.Join(err, run.execute(ctx, r))
		}
	}
	return err
}

// goTest is one run of go test.
type goTest struct{ env, flags, packages []string }

func (g goTest) execute(ctx context.Context, r *report) error {
	// make lint vets every package once.
	// One more package than there are cores uses the time that tests spend waiting.
	// A package of serial tests gets a small share of the cores, so its timeout is that of the whole suite.
	common := []string{"test", "-json", "-vet=off", "-timeout=1h", fmt.Sprint("-p=", runtime.GOMAXPROCS(0)+1)}
	cmd := exec.CommandContext(ctx, "go", slices.Concat(common, g.flags, g.packages)...)
	cmd.Env, cmd.Stderr = append(cmd.Environ(), g.env...), os.Stderr
	if g.env != nil {
		fmt.Fprintln(r.out, "with", strings.Join(g.env, " "))
	}
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	before := len(r.failures)
	r.read(events)
	if err := cmd.Wait(); err != nil && len(r.failures) == before {
		return fmt.Errorf("go test: %w", err)
	}
	return nil
}
