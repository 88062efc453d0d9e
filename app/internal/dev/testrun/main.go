// Command testrun runs one of the Makefile's test suites. It ends with each package's CPU time, and
// with the skipped tests and their reasons. With CI=true it fails if there are any.
// levels.go says which tests each suite has.
//
// testrun changes [BASE] prints the suites to run after the changes since a commit.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "changes" {
		if err := advise(context.Background(), os.Stdout, declared, strings.Join(os.Args[2:], " ")); err != nil {
			fmt.Fprintln(os.Stderr, "testrun:", err)
			os.Exit(1)
		}
		return
	}
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: testrun SUITE PACKAGE...\n       testrun changes [BASE]")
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
	if err := runSuite(context.Background(), r, declared, os.Args[1], os.Args[2:]); err != nil {
		r.failures = append(r.failures, err.Error())
	}
	if !r.finish(os.Getenv("CI") == "true") {
		os.Exit(1)
	}
}

func runSuite(ctx context.Context, r *report, l levels, suite string, patterns []string) error {
	plan, ok := suites[suite]
	if !ok {
		return fmt.Errorf("unknown suite %q; the Makefile has the names", suite)
	}
	all, err := list(ctx, patterns)
	if err != nil {
		return err
	}
	times, err := os.CreateTemp("", "chant-times-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(times.Name())
	before, cache := childrenCPU(), cacheFlag(suite)
	for _, run := range plan(l, all) {
		if len(run.packages) > 0 {
			run.flags = append(run.flags, cache)
			err = errors.Join(err, run.execute(ctx, r, times.Name()))
		}
	}
	if suite == "e2e" {
		err = errors.Join(err, l.checkCases(all, r))
	}
	recorded, readErr := os.ReadFile(times.Name())
	root, _ := os.Getwd() // without it, the names are absolute
	printTimes(r.out, string(recorded), root, childrenCPU()-before)
	return errors.Join(err, readErr, times.Close())
}
