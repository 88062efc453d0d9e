// Apidiff compares the exported Go API of two checkouts of a module, and exits 1 if the second
// is incompatible with the first.
//
//	go run -modfile=tools.mod ./.tools/apidiff OLD NEW
//
// The apidiff command reports every type that moved to an internal package as changed, even
// behind an alias, and does not compare it. This program uses the same library, and compares
// such a type as if it were declared where its alias is.
package main

import (
	"errors"
	"fmt"
	"go/types"
	"log"
	"os"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: apidiff OLD NEW")
	}
	before, errBefore := load(os.Args[1])
	after, errAfter := load(os.Args[2])
	if err := errors.Join(errBefore, errAfter); err != nil {
		log.Fatal(err)
	}
	var breaks []string
	for _, change := range apidiff.ModuleChanges(before, after).Changes {
		if !change.Compatible {
			breaks = append(breaks, change.Message)
		}
	}
	if len(breaks) > 0 {
		log.Fatal(strings.Join(breaks, "\n"))
	}
}

func load(dir string) (*apidiff.Module, error) {
	all, err := packages.Load(&packages.Config{Dir: dir, Mode: packages.LoadTypes | packages.NeedModule}, "./...")
	if err != nil {
		return nil, err
	}
	if packages.PrintErrors(all) > 0 || len(all) == 0 {
		return nil, fmt.Errorf("the module in %s does not build", dir)
	}
	module := &apidiff.Module{Path: all[0].Module.Path}
	for _, p := range all {
		// Nothing can import a program, or a package that has only tests.
		if !internal(p.Types) && p.Name != "main" && len(p.GoFiles) > 0 {
			adoptAliases(p.Types)
			module.Packages = append(module.Packages, p.Types)
		}
	}
	return module, nil
}

func internal(p *types.Package) bool { return p != nil && strings.Contains(p.Path()+"/", "/internal/") }

func adoptAliases(p *types.Package) {
	for _, name := range p.Scope().Names() {
		alias, ok := p.Scope().Lookup(name).(*types.TypeName)
		if !ok || !alias.IsAlias() || !alias.Exported() {
			continue
		}
		if named, ok := types.Unalias(alias.Type()).(*types.Named); ok && internal(named.Obj().Pkg()) {
			*named.Obj() = *types.NewTypeName(alias.Pos(), p, name, named)
		}
	}
}
