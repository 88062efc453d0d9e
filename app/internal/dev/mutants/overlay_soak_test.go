//go:build soak

package mutants

import (
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// overlay is the code with all mutations, each behind a variable that the linker can set.
// Packages are compiled once that way, and each mutant is only linked.
type overlay struct {
	file     string
	switches []string // the variable of each mutation, with its import path
}

// insertion is text to add at an offset of a file.
type insertion struct {
	at   int
	text string
}

func writeOverlay(t *testing.T, mutations []mutation) overlay {
	t.Helper()
	dir := t.TempDir()
	o := overlay{file: filepath.Join(dir, "overlay.json")}
	sources := map[string]string{}
	added := map[string][]insertion{}
	for i, m := range mutations {
		name := fmt.Sprint("mutant", i)
		pkg := path.Join("github.com/chant-bot/chant", strings.TrimPrefix(filepath.Dir(m.path), root))
		o.switches = append(o.switches, pkg+"."+name)
		sources[m.path] = m.source
		added[m.path] = append(added[m.path], m.behind(name)...)
	}
	replace := map[string]string{}
	for file, source := range sources {
		original, err := filepath.Abs(file)
		if err != nil {
			t.Fatal(err)
		}
		changed := filepath.Join(dir, fmt.Sprint(len(replace), "-", filepath.Base(file)))
		write(t, changed, insert(source, added[file]))
		replace[original] = changed
	}
	text, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	write(t, o.file, string(text))
	return o
}

// behind returns code that declares the named variable, and uses the mutation if it is set.
func (m mutation) behind(name string) []insertion {
	// The directive makes errors and stack traces name the lines of the original.
	line := strings.Count(m.source[:offset(m.node.Pos())], "\n") + 1
	header := fmt.Sprintf("var %s string\n//line :%d:1\n", name, line)
	decl, isFunc := m.node.(*ast.FuncDecl)
	if !isFunc {
		return []insertion{{len(m.source), fmt.Sprintf("%sfunc init() { if %s != `` { %s } }\n", header, name, m.text)}}
	}
	afterName := decl.Name.End() - decl.Pos()
	renamed := m.text[:afterName] + name + m.text[afterName:]
	call := decl.Name.Name + name + "(" + strings.Join(m.arguments(decl.Type.Params), ", ") + ")"
	if decl.Recv != nil {
		call = "(" + m.arguments(decl.Recv)[0] + ")." + call
	}
	statement := "return " + call
	if decl.Type.Results == nil {
		statement = call + "; return"
	}
	return []insertion{
		{offset(decl.Body.Lbrace) + 1, fmt.Sprintf("if %s != `` { %s };", name, statement)},
		{len(m.source), header + renamed + "\n"},
	}
}

// arguments passes a function's parameters on, with zero values for those that have no name.
func (f function) arguments(params *ast.FieldList) []string {
	var args []string
	for _, field := range params.List {
		typ, variadic := strings.CutPrefix(f.textOf(field.Type), "...")
		for i := range max(len(field.Names), 1) {
			switch {
			case len(field.Names) == 0 || field.Names[i].Name == "_":
				args = append(args, "*new("+typ+")")
			case variadic:
				args = append(args, field.Names[i].Name+"...")
			default:
				args = append(args, field.Names[i].Name)
			}
		}
	}
	return args
}

func insert(source string, added []insertion) string {
	slices.SortStableFunc(added, func(a, b insertion) int { return cmp.Compare(b.at, a.at) })
	for _, a := range added {
		source = source[:a.at] + a.text + source[a.at:]
	}
	return source
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
