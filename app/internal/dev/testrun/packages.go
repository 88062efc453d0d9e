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
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

type goPackage struct {
	// name is the directory within the module, such as app/cli.
	name, path, dir string
	// tests are names by the build tag that they need: none, e2e or soak.
	tests map[string][]string
	// scripts are the cases of TestScripts, one for each file in testdata/script.
	scripts            []string
	random, concurrent bool
}

type packages []goPackage

func (all packages) where(keep func(goPackage) bool) packages {
	return slices.DeleteFunc(slices.Clone(all), func(p goPackage) bool { return !keep(p) })
}

func (all packages) matching(dirs []string) packages {
	return all.where(func(p goPackage) bool { return p.in(dirs) })
}

func (all packages) without(dirs []string) packages {
	return all.where(func(p goPackage) bool { return !p.in(dirs) })
}

// in reports whether one of the patterns, such as app/cli or app/internal/e2e/*, names the package.
func (p goPackage) in(dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool {
		matched, _ := path.Match(dir, p.name) // a test checks that each pattern matches something
		return matched
	})
}

func (all packages) paths() (paths []string) {
	for _, p := range all {
		paths = append(paths, p.path)
	}
	return paths
}

// list returns the packages that have tests.
func list(ctx context.Context, patterns []string) (all packages, _ error) {
	const format = "-f={{with .Module}}{{.Path}}{{end}} {{.ImportPath}} {{.Dir}}"
	cmd := exec.CommandContext(ctx, "go", append([]string{"list", "-e", "-find", "-tags=e2e,soak", format}, patterns...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	for line := range strings.Lines(string(out)) {
		p := goPackage{tests: map[string][]string{}}
		module, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		p.path, p.dir, _ = strings.Cut(rest, " ")
		if p.dir == "" {
			return nil, fmt.Errorf("there is no package %s", p.path)
		}
		p.name = path.Join(".", strings.TrimPrefix(p.path, module))
		err = errors.Join(err, p.readSources(), p.readScripts())
		all = append(all, p)
	}
	return all.where(func(p goPackage) bool { return len(p.tests) > 0 }), err
}

var (
	testFunc  = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Example)[^( ]*)\(`)
	buildLine = regexp.MustCompile(`(?m)^//go:build .*`)
)

// startsGoroutine looks in formatted source for a go statement, a call that makes one, or an import of helpers that do.
func startsGoroutine(source []byte) bool {
	signs := []string{"\tgo ", "{ go ", ".Go(", ".AfterFunc(", `/util/parallel"`}
	return slices.ContainsFunc(signs, func(sign string) bool { return bytes.Contains(source, []byte(sign)) })
}

func (p *goPackage) readSources() error {
	files, err := filepath.Glob(filepath.Join(p.dir, "*.go"))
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
		p.concurrent = p.concurrent || tag == "" && startsGoroutine(source)
		if strings.HasSuffix(file, "_test.go") {
			p.addTests(tag, source)
		}
	}
	return nil
}

func (p *goPackage) addTests(tag string, source []byte) {
	for _, match := range testFunc.FindAllSubmatch(source, -1) {
		if name := string(match[1]); name != "TestMain" {
			p.tests[tag] = append(p.tests[tag], name)
		}
	}
	p.random = p.random || bytes.Contains(source, []byte("\t\"pgregory.net/rapid\""))
}

func (p *goPackage) readScripts() error {
	if !slices.Contains(p.tests[""], "TestScripts") {
		return nil
	}
	files, err := filepath.Glob(filepath.Join(p.dir, "testdata", "script", "*.txtar"))
	for _, file := range files {
		p.scripts = append(p.scripts, "TestScripts/"+strings.TrimSuffix(filepath.Base(file), ".txtar"))
	}
	return err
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
