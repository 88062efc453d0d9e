package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// slow packages run in e2e only.
	slow = regexp.MustCompile(`/app/internal/e2e/(soundness|conformance)$`)
	// unraced packages spend their time in other processes or on one goroutine.
	unraced = regexp.MustCompile(`/(cmd/chant|app/internal/(bench|mutants|e2e/(conformance|soundness))|engine/(model|drivers/terraform))$`)
	// long packages start first, so that no core is idle while the last one ends.
	long = regexp.MustCompile(`/(app|app/cli|cmd/chant|engine/drivers/terraform|app/internal/(mutants|e2e/\w+))$`)

	testFunc = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)[^( ]*)\(`)
)

type goPackage struct {
	ImportPath   string   `json:"ImportPath"`
	Dir          string   `json:"Dir"`
	TestGoFiles  []string `json:"TestGoFiles"`
	XTestGoFiles []string `json:"XTestGoFiles"`
}

// testFilesNotIn lists the test files that p has and other lacks.
func (p goPackage) testFilesNotIn(other goPackage) []string {
	return slices.DeleteFunc(slices.Concat(p.TestGoFiles, p.XTestGoFiles), func(file string) bool {
		return slices.Contains(other.TestGoFiles, file) || slices.Contains(other.XTestGoFiles, file)
	})
}

// list returns the packages in the order in which to test them.
func list(ctx context.Context, tag string, patterns []string) ([]goPackage, error) {
	cmd := exec.CommandContext(ctx, "go", append([]string{"list", "-e", "-tags=" + tag, "-json=ImportPath,Dir,TestGoFiles,XTestGoFiles"}, patterns...)...) //nolint:gosec // the patterns come from the developer
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	var all []goPackage
	for d := json.NewDecoder(bytes.NewReader(out)); err == nil && d.More(); {
		var p goPackage
		err = d.Decode(&p)
		all = append(all, p)
	}
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	first := slices.DeleteFunc(slices.Clone(all), func(p goPackage) bool { return !long.MatchString(p.ImportPath) })
	return append(first, slices.DeleteFunc(all, func(p goPackage) bool { return long.MatchString(p.ImportPath) })...), nil
}

func importPaths(packages []goPackage) (paths []string) {
	for _, p := range packages {
		paths = append(paths, p.ImportPath)
	}
	return paths
}

func plan(ctx context.Context, suite string, patterns []string) ([]goTest, error) {
	plain, err := list(ctx, "", patterns)
	if err != nil {
		return nil, err
	}
	paths := importPaths(plain)
	switch suite {
	case "test":
		paths = slices.DeleteFunc(paths, slow.MatchString)
		if os.Getenv("RACE") != "1" {
			return []goTest{{packages: paths}}, nil
		}
		raced := race(paths)
		return []goTest{raced, {packages: slices.DeleteFunc(paths, func(path string) bool { return !unraced.MatchString(path) })}}, nil
	case "race":
		return []goTest{race(paths)}, nil
	case "soak":
		tagged, err := list(ctx, "soak", patterns)
		return []goTest{{flags: []string{"-tags=soak", "-timeout=3h"}, packages: importPaths(tagged)}}, err
	case "e2e":
		tagged, err := list(ctx, "e2e", patterns)
		if err != nil {
			return nil, err
		}
		return planE2E(plain, tagged)
	}
	return nil, fmt.Errorf("unknown suite %q; use test, race, e2e or soak", suite)
}

// race runs the packages that are worth it under the race detector.
func race(paths []string) goTest {
	// SQLite's translated C keeps its data outside Go's heap, where the detector sees nothing,
	// and runs four times slower if instrumented. Its Go driver stays instrumented.
	const off = "-race=false -d=checkptr=0"
	return goTest{
		env:      []string{"CGO_ENABLED=1"},
		flags:    []string{"-race", "-gcflags=modernc.org/sqlite/lib=" + off, "-gcflags=modernc.org/libc/...=" + off},
		packages: slices.DeleteFunc(slices.Clone(paths), unraced.MatchString),
	}
}

// planE2E runs what the test suite does not: the tests in files that the tag adds,
// and whole packages where the tag replaces a file and so changes other tests.
func planE2E(plain, tagged []goPackage) ([]goTest, error) {
	untagged := map[string]goPackage{}
	for _, p := range plain {
		untagged[p.ImportPath] = p
	}
	var paths, withTofu, names []string
	_, noTerraform := exec.LookPath("terraform")
	for _, p := range tagged {
		if strings.HasSuffix(p.ImportPath, "/engine/drivers/terraform") && noTerraform == nil {
			withTofu = append(withTofu, p.ImportPath)
		}
		tested := untagged[p.ImportPath]
		if slow.MatchString(p.ImportPath) || len(tested.testFilesNotIn(p)) > 0 {
			tested = goPackage{}
		}
		for _, file := range p.testFilesNotIn(tested) {
			source, err := os.ReadFile(filepath.Join(p.Dir, file))
			if err != nil {
				return nil, err
			}
			for _, match := range testFunc.FindAllSubmatch(source, -1) {
				names = append(names, string(match[1]))
			}
			paths = append(paths, p.ImportPath)
		}
	}
	return []goTest{
		{flags: []string{"-tags=e2e", "-run=^(" + strings.Join(names, "|") + ")$"}, packages: slices.Compact(paths)},
		{env: []string{"TEST_PLANNER=tofu"}, flags: []string{"-tags=e2e"}, packages: withTofu},
	}, nil
}
