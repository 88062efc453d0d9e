// Apidiff compares the exported Go API of checkouts of a module, and exits 1 if the last
// is incompatible with any of the others.
//
//	go run -modfile=tools.mod ./.tools/apidiff OLD... NEW
//
// The apidiff command reports every type that moved to an internal package as changed, even
// behind an alias, and does not compare it. This program uses the same library, and compares
// such a type as if it were declared where its alias is. An internal package may also move to
// another folder, because no other module can write its path.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: apidiff OLD... NEW")
	}
	l := loader{files: token.NewFileSet(), checked: map[string]*types.Package{}}
	last := len(os.Args) - 1
	after, err := l.load(os.Args[last])
	if err != nil {
		log.Fatal(err)
	}
	var breaks []string
	for _, dir := range os.Args[1:last] {
		before, err := l.load(dir)
		if err != nil {
			log.Fatal(err)
		}
		for _, change := range apidiff.ModuleChanges(before, after).Changes {
			if !change.Compatible {
				breaks = append(breaks, filepath.Base(dir)+": "+change.Message)
			}
		}
	}
	if len(breaks) > 0 {
		log.Fatal(strings.Join(breaks, "\n"))
	}
}

// loader checks declarations from source, which takes a fraction of the time of compiling
// them. Checkouts share the dependencies that they have in common.
type loader struct {
	files *token.FileSet
	// checked is keyed by a package's directory and the identities of its imports.
	checked map[string]*types.Package
}

func (l loader) load(dir string) (*apidiff.Module, error) {
	all, err := packages.Load(&packages.Config{
		Dir:  dir,
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps | packages.NeedModule,
		Env:  append(os.Environ(), "CGO_ENABLED=0"),
	}, "./...")
	if err != nil {
		return nil, err
	}
	if packages.PrintErrors(all) > 0 || len(all) == 0 {
		return nil, fmt.Errorf("the module in %s does not load", dir)
	}
	// Nothing can import a program, or a package that has only tests.
	public := slices.DeleteFunc(slices.Clone(all), func(p *packages.Package) bool {
		return internal(p.PkgPath) || p.Name == "main" || len(p.GoFiles) == 0
	})
	for p := range packages.Postorder(public) {
		if p.Types, err = l.check(p); err != nil {
			return nil, err
		}
	}
	module := &apidiff.Module{Path: all[0].Module.Path}
	for _, p := range public {
		adoptAliases(p.Types)
		module.Packages = append(module.Packages, p.Types)
	}
	return module, nil
}

// check needs the Types of the package's imports.
func (l loader) check(p *packages.Package) (*types.Package, error) {
	if p.PkgPath == "unsafe" {
		return types.Unsafe, nil
	}
	parts := []string{p.Dir}
	for _, path := range slices.Sorted(maps.Keys(p.Imports)) {
		parts = append(parts, fmt.Sprintf("%p", p.Imports[path].Types))
	}
	key := strings.Join(parts, " ")
	if checked, ok := l.checked[key]; ok {
		return checked, nil
	}
	var files []*ast.File
	for _, name := range p.GoFiles {
		file, err := parser.ParseFile(l.files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	config := types.Config{Importer: imports(p.Imports), IgnoreFuncBodies: true}
	checked, err := config.Check(comparedPath(p), l.files, files, nil)
	l.checked[key] = checked
	if err == nil {
		undoMoves(checked)
	}
	return checked, err
}

// moved has the internal types that appear in exported signatures without an alias, and the package that each
// was released in. A program can use their fields, but cannot write their names.
var moved = map[string]string{
	"commands.DriftCheck": "reconciling",
	"commands.Freeze":     "reconciling",
	"commands.Offers":     "reconciling",
	"hosting.Stranded":    "reconciling",
	"pullview.Unapplied":  "reconciling",
}

func undoMoves(p *types.Package) {
	parent, _, isInternal := strings.Cut(p.Path(), "/internal/")
	for _, name := range p.Scope().Names() {
		from := moved[p.Name()+"."+name]
		if obj, isType := p.Scope().Lookup(name).(*types.TypeName); isInternal && isType && from != "" {
			*obj = *types.NewTypeName(obj.Pos(), types.NewPackage(parent+"/internal/"+from, from), name, obj.Type())
		}
	}
}

type imports map[string]*packages.Package

// Import implements types.Importer.
func (i imports) Import(path string) (*types.Package, error) { return i[path].Types, nil }

func internal(path string) bool { return strings.Contains(path+"/", "/internal/") }

// comparedPath identifies an internal package of the module by its name, whichever folder it is in.
func comparedPath(p *packages.Package) string {
	parent, _, isInternal := strings.Cut(p.PkgPath, "/internal/")
	if !isInternal || p.Module == nil || !p.Module.Main {
		return p.PkgPath
	}
	return parent + "/internal/" + p.Name
}

func adoptAliases(p *types.Package) {
	for _, name := range p.Scope().Names() {
		alias, ok := p.Scope().Lookup(name).(*types.TypeName)
		if !ok || !alias.IsAlias() || !alias.Exported() {
			continue
		}
		if named, ok := types.Unalias(alias.Type()).(*types.Named); ok && named.Obj().Pkg() != nil && internal(named.Obj().Pkg().Path()) {
			*named.Obj() = *types.NewTypeName(alias.Pos(), p, name, named)
		}
	}
}
