package project

import (
	"path"
	"slices"
	"strings"
)

// pathIndex finds whether a pattern matches any of many paths, without trying them all.
type pathIndex struct {
	all    []string
	isPath map[string]bool
	byName map[string][]string // the paths that have a segment
	globs  map[string]bool     // earlier answers
}

func indexPaths(paths []string) *pathIndex {
	x := &pathIndex{all: paths, isPath: map[string]bool{}, byName: map[string][]string{}, globs: map[string]bool{}}
	for _, p := range paths {
		x.isPath[p] = true
		for name := range strings.SplitSeq(p, "/") {
			x.byName[name] = append(x.byName[name], p)
		}
	}
	return x
}

// has reports whether any path matches. names are segments that every match contains, and narrow the search.
func (x *pathIndex) has(names []string, matches func(path string) bool) bool {
	candidates := x.all
	for _, name := range names {
		if paths := x.byName[name]; len(paths) < len(candidates) {
			candidates = paths
		}
	}
	return slices.ContainsFunc(candidates, matches)
}

func (x *pathIndex) hasGlob(glob string) bool {
	found, asked := x.globs[glob]
	if !asked {
		found = x.leaves(glob) || x.has(fixedSegments(glob), func(p string) bool { return MatchGlob(glob, p) })
		x.globs[glob] = found
	}
	return found
}

// hasBelow reports whether a glob matches a path or one of its directories.
func (x *pathIndex) hasBelow(glob string) bool { return x.hasGlob(path.Join(glob, "**")) }

// leaves reports whether a glob passes through a path that is listed as a file. Such a path is a symbolic link or a
// submodule, whose own files are not listed.
func (x *pathIndex) leaves(glob string) bool {
	for i := range len(glob) {
		if glob[i] == '/' && x.isPath[glob[:i]] {
			return true
		}
	}
	return false
}

// fixedSegments returns a glob's segments without wildcards. It leaves out those with invalid UTF-8, because one
// invalid byte matches any other.
func fixedSegments(glob string) []string {
	return slices.DeleteFunc(strings.Split(glob, "/"), func(name string) bool { return name == "" || strings.ContainsAny(name, "*?\ufffd") })
}
