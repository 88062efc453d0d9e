//go:build e2e || soak

package mutants

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
)

// function is one function or variable in the source of its file.
type function struct {
	path, source string
	node         ast.Node
}

// offset returns the index of pos in its source. Each file is the first of its own file set.
func offset(pos token.Pos) int { return int(pos) - 1 }

func (f function) textOf(n ast.Node) string { return f.source[offset(n.Pos()):offset(n.End())] }

// mutation is a function and the text that replaces it.
type mutation struct {
	function
	text string
}

// functions indexes the product's functions, methods and package variables by name.
var functions = sync.OnceValues(func() (map[string][]function, error) {
	index := map[string][]function{}
	return index, fs.WalkDir(os.DirFS(root), ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != "." && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata"):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		return addFunctions(index, filepath.Join(root, path))
	})
})

func addFunctions(index map[string][]function, path string) error {
	source, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	text := string(source)
	ast.Inspect(file, func(n ast.Node) bool {
		var name string
		switch n := n.(type) {
		case *ast.FuncDecl:
			name = n.Name.Name
		case *ast.ValueSpec:
			name = n.Names[0].Name
		default:
			return true
		}
		index[name] = append(index[name], function{path, text, n})
		return false
	})
	return nil
}

// mutate applies the mutant to the product's code.
func (m mutant) mutate(t *testing.T) mutation {
	t.Helper()
	index, err := functions()
	if err != nil {
		t.Fatal(err)
	}
	return m.mutateIn(t, index)
}

func (m mutant) mutateIn(t *testing.T, index map[string][]function) mutation {
	t.Helper()
	code := regexp.MustCompile(strings.Join(strings.Fields(regexp.QuoteMeta(m.old)), `(?:\s|//.*\n)+`))
	var paths []string
	var found mutation
	for _, f := range index[m.function] {
		text := f.textOf(f.node)
		for _, at := range code.FindAllStringIndex(text, -1) {
			paths = append(paths, f.path)
			found = mutation{f, text[:at[0]] + strings.TrimSpace(m.new) + text[at[1]:]}
		}
	}
	if len(paths) != 1 {
		t.Fatalf("%q must occur once in %s; found in %q", m.old, m.function, paths)
	}
	file := found.source[:offset(found.node.Pos())] + found.text + found.source[offset(found.node.End()):]
	if _, err := parser.ParseFile(token.NewFileSet(), found.path, file, parser.SkipObjectResolution); err != nil {
		t.Fatalf("the mutant is not valid Go: %v", err)
	}
	return found
}
