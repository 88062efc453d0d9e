package chant_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// hclLibrary matches the libraries that parse HCL, or have it parsed.
	hclLibrary = regexp.MustCompile(`(?i)hcl($|/)|terraform-(config-inspect|schema)|terragrunt|github.com/opentofu/opentofu`)
	// hclSyntax are those that other packages may use for what is already parsed.
	hclSyntax = regexp.MustCompile(`^github.com/hashicorp/hcl/v2(/hclsyntax|/hclwrite|/gohcl)?$`)
	hclParser = regexp.MustCompile(`^(Parse|Lex|Decode|Format$|ExprCall$)`)
)

// A stack overflow in the parser, or a value that fills the memory, ends the whole server.
func TestOnlyTffilesParsesAndEvaluatesHCL(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		if p.ImportPath == module+"/engine/drivers/terraform/tffiles" || !slices.ContainsFunc(p.Imports, hclLibrary.MatchString) {
			continue
		}
		for _, file := range p.GoFiles {
			for _, use := range hclUses(t, filepath.Join(p.Dir, file)) {
				t.Errorf("%s/%s uses %s; use tffiles, which has the limits", p.ImportPath, file, use)
			}
		}
	}
}

func hclUses(t *testing.T, name string) (uses []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	libraries := map[string]bool{}
	for _, spec := range file.Imports {
		switch library := strings.Trim(spec.Path.Value, `"`); {
		case hclSyntax.MatchString(library) && spec.Name == nil:
			libraries[path.Base(strings.TrimSuffix(library, "/v2"))] = true
		case hclLibrary.MatchString(library) && !ours(library):
			uses = append(uses, library)
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok && libraries[x.Name] && hclParser.MatchString(n.Sel.Name) {
				uses = append(uses, x.Name+"."+n.Sel.Name)
			}
		case *ast.CallExpr:
			if f, ok := n.Fun.(*ast.SelectorExpr); ok && f.Sel.Name == "Value" && len(n.Args) == 1 {
				if x, ok := f.X.(*ast.Ident); !ok || x.Name != "tffiles" && x.Name != "ctx" {
					uses = append(uses, "Expression.Value")
				}
			}
		}
		return true
	})
	return uses
}
