package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"go/build/constraint"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

type goPackage struct {
	path, dir string
	// tests are names by the build tag that they need: none, e2e or soak.
	tests  map[string][]string
	random bool
}

type packages []goPackage

func (all packages) where(keep func(goPackage) bool) packages {
	return slices.DeleteFunc(slices.Clone(all), func(p goPackage) bool { return !keep(p) })
}

func (all packages) matching(paths *regexp.Regexp) packages {
	return all.where(func(p goPackage) bool { return paths.MatchString(p.path) })
}

func (all packages) without(paths *regexp.Regexp) packages {
	return all.where(func(p goPackage) bool { return !paths.MatchString(p.path) })
}

func (all packages) paths() (paths []string) {
	for _, p := range all {
		paths = append(paths, p.path)
	}
	return paths
}

// list returns the packages that have tests. Integration packages come first, so that no core is idle while the last one ends.
func list(ctx context.Context, patterns []string) (all packages, _ error) {
	cmd := exec.CommandContext(ctx, "go", append([]string{"list", "-e", "-find", "-tags=e2e,soak", "-f={{.ImportPath}} {{.Dir}}"}, patterns...)...) //nolint:gosec // the patterns come from the developer
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	for line := range strings.Lines(string(out)) {
		p := goPackage{tests: map[string][]string{}}
		p.path, p.dir, _ = strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if p.dir == "" {
			return nil, fmt.Errorf("there is no package %s", p.path)
		}
		err = errors.Join(err, p.readTests())
		all = append(all, p)
	}
	all = all.where(func(p goPackage) bool { return len(p.tests) > 0 })
	return slices.Concat(all.matching(integration), all.without(integration)), err
}

var (
	testFunc  = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)[^( ]*)\(`)
	buildLine = regexp.MustCompile(`(?m)^//go:build .*`)
)

func (p *goPackage) readTests() error {
	files, err := filepath.Glob(filepath.Join(p.dir, "*_test.go"))
	if err != nil {
		return err
	}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		tag, err := tagOf(source)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		for _, match := range testFunc.FindAllSubmatch(source, -1) {
			if name := string(match[1]); name != "TestMain" {
				p.tests[tag] = append(p.tests[tag], name)
			}
		}
		p.random = p.random || bytes.Contains(source, []byte("\t\"pgregory.net/rapid\""))
	}
	return nil
}

// tagOf returns the first level's tag at which a file is built. Other tags, such as linux, count as set.
func tagOf(source []byte) (string, error) {
	header, _, _ := bytes.Cut(source, []byte("\npackage "))
	expr, err := constraint.Parse(cmp.Or(string(buildLine.Find(header)), "//go:build always"))
	switch {
	case err != nil || expr.Eval(func(tag string) bool { return tag != "e2e" && tag != "soak" }):
		return "", err
	case expr.Eval(func(tag string) bool { return tag != "soak" }):
		return "e2e", nil
	}
	return "soak", nil
}
