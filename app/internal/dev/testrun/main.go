// Command testrun runs one of the Makefile's test suites. It ends with each package's CPU time, and
// with the skipped tests and their reasons. With CI=true it fails if there are any.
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
		fmt.Fprintln(os.Stderr, "usage: testrun SUITE PACKAGE...")
		os.Exit(2)
	}
	if os.Args[1] == measureArg {
		code, err := measure(os.Args[2:])
		if err != nil {
			fmt.Fprintln(os.Stderr, "testrun:", err)
			code = 1
		}
		os.Exit(code)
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
	if err != nil {
		return err
	}
	times, err := os.CreateTemp("", "chant-times-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(times.Name())
	before, cache := childrenCPU(), cacheFlag(suite)
	for _, run := range runs {
		if len(run.packages) > 0 {
			run.flags = append(run.flags, cache)
			err = errors.Join(err, run.execute(ctx, r, times.Name()))
		}
	}
	recorded, readErr := os.ReadFile(times.Name())
	root, _ := os.Getwd() // without it, the names are absolute
	printTimes(r.out, string(recorded), root, childrenCPU()-before)
	return errors.Join(err, readErr, times.Close())
}

// goTest is one run of go test.
type goTest struct {
	env, flags []string
	packages   packages
}

func (g goTest) execute(ctx context.Context, r *report, times string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// make lint vets every package once.
	// One more package than there are cores uses the time that tests spend waiting.
	// A package of serial tests gets a small share of the cores, so its timeout is that of the whole suite.
	common := []string{"test", "-json", "-vet=off", "-timeout=1h", fmt.Sprint("-p=", runtime.GOMAXPROCS(0)+1), "-exec='" + self + "' " + measureArg}
	cmd := exec.CommandContext(ctx, "go", slices.Concat(common, g.flags, g.packages.paths())...)
	cmd.Env, cmd.Stderr = slices.Concat(cmd.Environ(), g.env, []string{timesVar + "=" + times}), os.Stderr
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
