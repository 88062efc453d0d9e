package applying

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
)

// eachSelector visits the selectors that the package reads, such as a.Report. It skips the targets of assignments.
func eachSelector(t *testing.T, visit func(at token.Position, of, name string)) {
	t.Helper()
	names, err := filepath.Glob("*.go")
	stagetest.Must(t, err)
	files := token.NewFileSet()
	var inspect func(ast.Node) bool
	inspect = func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.AssignStmt:
			for _, value := range node.Rhs {
				ast.Inspect(value, inspect)
			}
			return false
		case *ast.SelectorExpr:
			visit(files.Position(node.Pos()), fmt.Sprint(node.X), node.Sel.Name)
		}
		return true
	}
	for _, name := range names {
		if !strings.HasSuffix(name, "_test.go") {
			file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
			stagetest.Must(t, err)
			ast.Inspect(file, inspect)
		}
	}
}

func TestNoDecisionReadsTheReport(t *testing.T) {
	t.Parallel()
	allowed := []string{
		"report.go", "reportend.go", "reportgates.go", "reportstops.go", // these files write the report
		"lapsed.go", // corrects a copy for display
		"stored.go", // converts the format without a version
	}
	eachSelector(t, func(at token.Position, of, name string) {
		isType := of == "cover" || of == "report"
		if name == "Report" && !isType && !slices.Contains(allowed, at.Filename) {
			t.Errorf("%s reads the report: add the fact to Apply, and copy it in writeReport", at)
		}
	})
}

func TestOneFunctionAsksGates(t *testing.T) {
	t.Parallel()
	var callers []string
	eachSelector(t, func(at token.Position, of, name string) {
		if of == "guards" && name == "AskGate" || name == "Answer" {
			callers = append(callers, at.Filename)
		}
	})
	if !slices.Equal(callers, []string{"ask.go"}) {
		t.Errorf("gates are asked in %v: build a request for asker.ask instead", callers)
	}
}
