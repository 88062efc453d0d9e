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

// function is the position of one function in the source of its file.
type function struct {
	path, source string
	start, end   int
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
		index[name] = append(index[name], function{path, text, int(n.Pos() - file.FileStart), int(n.End() - file.FileStart)})
		return false
	})
	return nil
}

// mutate returns the file that has the mutant's code, and its text with that code replaced.
func (m mutant) mutate(t *testing.T) (path, text string) {
	t.Helper()
	index, err := functions()
	if err != nil {
		t.Fatal(err)
	}
	code := regexp.MustCompile(strings.Join(strings.Fields(regexp.QuoteMeta(m.old)), `(?:\s|//.*\n)+`))
	var found []string
	for _, f := range index[m.function] {
		for _, at := range code.FindAllStringIndex(f.source[f.start:f.end], -1) {
			found = append(found, f.path)
			text = f.source[:f.start+at[0]] + strings.TrimSpace(m.new) + f.source[f.start+at[1]:]
		}
	}
	if len(found) != 1 {
		t.Fatalf("%q must occur once in %s; found in %q", m.old, m.function, found)
	}
	if _, err := parser.ParseFile(token.NewFileSet(), found[0], text, parser.SkipObjectResolution); err != nil {
		t.Fatalf("the mutant is not valid Go: %v", err)
	}
	return found[0], text
}
