package chant_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// linePrinters may turn a report.Line, an approve command, into text. All but the first fill fields of released
// reports, which are always shown beside the plan.
var linePrinters = []string{
	"comments/note/offer.go",
	"comments/note/approve.go: ApproveLine",
	"engine/applygates/explain.go",
	"app/internal/stages/applying/reportgates.go",
}

// People approve what they are shown, so an approve command must come from a note.Offer, which has its whole plan.
func TestOnlyAnOfferPrintsAnApproveLine(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		dir := strings.TrimPrefix(p.ImportPath, module+"/")
		if dir == "engine/report" || strings.HasPrefix(dir, "app/internal/dev/") {
			continue
		}
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, decl := range file.Decls {
				f, isFunc := decl.(*ast.FuncDecl)
				if !isFunc || !printsLine(f) {
					continue
				}
				path := dir + "/" + name
				if at := path + ": " + f.Name.Name; !slices.Contains(linePrinters, path) && !slices.Contains(linePrinters, at) {
					t.Errorf("%s prints an approve line by itself: use a note.Offer, and show its highlights", at)
				}
			}
		}
	}
}

// printsLine goes by names: it finds a method that prints on anything that is not called an offer or a step.
func printsLine(f *ast.FuncDecl) (found bool) {
	ast.Inspect(f, func(node ast.Node) bool {
		call, isCall := node.(*ast.CallExpr)
		if !isCall {
			return true
		}
		method, isMethod := call.Fun.(*ast.SelectorExpr)
		if !isMethod || !slices.Contains([]string{"Comment", "Command", "Advice", "PlanChanged", "NotCovered"}, method.Sel.Name) {
			return true
		}
		prints := len(call.Args) == 0 || len(call.Args) == 1 && method.Sel.Name != "Comment"
		found = found || prints && !slices.Contains([]string{"o", "offer", "Offer", "signed", "step", "Step", "kinds"}, lastName(method.X))
		return true
	})
	return found
}

func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.CallExpr:
		return lastName(e.Fun)
	}
	return ""
}
