package tfscan

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// Thousands of roots can share a directory that has a var file for each of them. A Tree looks at those files
// once, and a scan refers to them as a whole.

// subtree is the files and links below a directory, in path order.
type subtree struct {
	// inert are the var and backend files that lead to no other input. active is everything else.
	inert, active []string
	// common is active without any var and backend files.
	common []string
}

func (t *Tree) subtree(dir string) *subtree {
	t.note(readSubtree, dir)
	if s := t.subtrees[dir]; s != nil {
		return s
	}
	reads := t.reads
	t.reads = nil // the subtree counts as one read, so record none inside it
	defer func() { t.reads = reads }()
	s := &subtree{}
	t.walk(dir, func(file string) {
		switch {
		case !IsVariantFile(file):
			s.common = append(s.common, file)
			s.active = append(s.active, file)
		case t.isInert(file):
			s.inert = append(s.inert, file)
		default:
			s.active = append(s.active, file)
		}
	})
	t.subtrees[dir] = s
	return s
}

func (t *Tree) isInert(file string) bool {
	mode, _ := t.typeOf(file)
	return mode&fs.ModeSymlink == 0 && len(t.mentionsIn(file)) == 0 && t.commandsIn(file) == commandUse{}
}

// answer encodes the subtree's file names, for the fingerprint of a cached scan.
func (s *subtree) answer() []byte {
	return []byte(strings.Join(s.inert, "\x00") + "\x00\x00" + strings.Join(s.active, "\x00"))
}

// walk visits the files and links at or below name.
func (t *Tree) walk(name string, visit func(file string)) {
	switch mode, exists := t.stat(name); {
	case mode.IsDir():
		for _, entry := range slices.Sorted(maps.Keys(t.list(name))) {
			t.walk(path.Join(name, entry), visit)
		}
	case exists:
		visit(name)
	}
}

// commonNames returns the sorted file names of a directory, without the var and backend files that Terraform reads only
// if a flag names them.
func (t *Tree) commonNames(dir string) []string {
	t.note(readList, dir)
	names, cached := t.common[dir]
	if !cached {
		names = slices.DeleteFunc(t.names(dir), IsVariantFile)
		slices.Sort(names)
		t.common[dir] = names
	}
	return names
}
