package main

import (
	"regexp"
	"slices"
	"strings"
)

// tests are names by package directory. A name is that of a test, such as TestScripts, or of
// a case as go test prints it, such as TestScripts/loop.
type tests map[string][]string

// union returns the names of all sets, each once.
func union(sets ...tests) tests {
	all := tests{}
	for _, set := range sets {
		for dir, names := range set {
			all[dir] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(all[dir], names))))
		}
	}
	return all
}

func (t tests) count() (n int) {
	for _, names := range t {
		n += len(names)
	}
	return n
}

// within reports whether name is one of names or below one, as a case of a test or a file of a directory is.
func within(name string, names []string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.HasPrefix(name+"/", other+"/") })
}

// pattern returns the value of -run or -skip that matches exactly these names.
func pattern(names []string) string {
	alternatives := make([]string, len(names))
	for i, name := range names {
		alternatives[i] = "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$"
	}
	return strings.Join(alternatives, "|")
}

// integrationTests returns the tests that make test leaves out and that need no soak tag.
func (p goPackage) integrationTests() []string {
	if p.in(integration) {
		return slices.Concat(p.tests[""], p.tests["e2e"])
	}
	return p.tests["e2e"]
}

// inCI returns the names that make e2e runs, and those of their cases that it skips.
func (l levels) inCI(all packages) (run, skip tests) {
	run, skip = tests{}, tests{}
	for _, p := range all {
		moved := l.moved[p.name]
		for _, name := range p.integrationTests() {
			if !slices.Contains(moved, name) {
				run[p.name] = append(run[p.name], name)
			}
		}
		for _, name := range moved {
			if within(name, run[p.name]) {
				skip[p.name] = append(skip[p.name], name)
			}
		}
	}
	return union(run, l.smoke, l.kept), skip
}
