package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
)

// flagsVar names a file with flags by directory. go test gives the same flags to every package,
// and two packages may have tests of one name, so the wrapper adds each package's own.
const flagsVar = "TESTRUN_FLAGS"

// goTest is one run of go test.
type goTest struct {
	env, flags []string
	packages   packages
	// run and skip select tests. A package that has no entry in run runs all of its tests.
	run, skip tests
}

// only limits a run to the named tests, and to the packages that have any.
func (g goTest) only(run tests) goTest {
	g.run = run
	g.packages = g.packages.where(func(p goPackage) bool { return len(run[p.name]) > 0 })
	return g
}

func (g goTest) execute(ctx context.Context, r *report, times string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	flagsFile := times + ".flags"
	defer os.RemoveAll(flagsFile)
	if err := g.writeFlags(flagsFile); err != nil {
		return err
	}
	// make lint vets every package once.
	// One more package than there are cores uses the time that tests spend waiting.
	// A package of serial tests gets a small share of the cores, so its timeout is that of the whole suite.
	common := []string{"test", "-json", "-vet=off", "-timeout=1h", fmt.Sprint("-p=", runtime.GOMAXPROCS(0)+1), "-exec='" + self + "' " + measureArg}
	// Integration packages come first, so that no core is idle while the last one ends.
	ordered := slices.Concat(g.packages.matching(integration), g.packages.without(integration))
	cmd := exec.CommandContext(ctx, "go", slices.Concat(common, g.flags, ordered.paths())...)
	cmd.Env = slices.Concat(cmd.Environ(), g.env, []string{timesVar + "=" + times, flagsVar + "=" + flagsFile})
	cmd.Stderr = os.Stderr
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
	return g.checkNames(r)
}

// checkNames fails for a selected case that does not exist, which go test accepts.
// The names of tests are checked without a run.
func (g goTest) checkNames(r *report) (err error) {
	for _, p := range g.packages {
		for _, name := range g.run[p.name] {
			if strings.Contains(name, "/") && !within(name, g.skip[p.name]) && r.missed(testID{p.path, name}) {
				err = errors.Join(err, fmt.Errorf("./%s did not run %s: correct its name in %s", p.name, name, levelsFile))
			}
		}
	}
	return err
}

func (g goTest) writeFlags(file string) error {
	flags := map[string][]string{}
	for _, p := range g.packages {
		if names := g.run[p.name]; len(names) > 0 {
			flags[p.dir] = append(flags[p.dir], "-test.run="+pattern(names))
		}
		if names := g.skip[p.name]; len(names) > 0 {
			flags[p.dir] = append(flags[p.dir], "-test.skip="+pattern(names))
		}
	}
	text, err := json.Marshal(flags)
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o600)
}

// ownFlags returns the flags that writeFlags stored for the current directory.
func ownFlags(file string) ([]string, error) {
	if file == "" {
		return nil, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var flags map[string][]string
	if err := json.Unmarshal(text, &flags); err != nil {
		return nil, err
	}
	dir, err := os.Getwd()
	return flags[dir], err
}
