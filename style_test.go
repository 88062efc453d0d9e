package chant_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// sources parses every Go file of the project, at all levels of tests.
func sources(t *testing.T) (*token.FileSet, []*ast.File) {
	t.Helper()
	names, err := exec.CommandContext(t.Context(), "git", "ls-files", "*.go", generators).Output()
	if err != nil {
		t.Fatal(err)
	}
	positions := token.NewFileSet()
	var files []*ast.File
	for name := range strings.FieldsSeq(string(names)) {
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return positions, files
}

func TestNoTypeHasTooManyMethods(t *testing.T) {
	t.Parallel()
	const most = 80
	positions, files := sources(t)
	methods := map[string]int{}
	for _, file := range files {
		dir := filepath.Dir(positions.Position(file.Pos()).Filename)
		if !isBelow(dir, "app") && !isBelow(dir, "engine") {
			continue
		}
		for _, declaration := range file.Decls {
			if method, ok := declaration.(*ast.FuncDecl); ok && method.Recv != nil {
				receiver := strings.TrimPrefix(types.ExprString(method.Recv.List[0].Type), "*")
				methods[dir+"."+receiver]++
			}
		}
	}
	for name, count := range methods {
		if count > most {
			t.Errorf("%s has %d methods: split it by job, to at most %d", name, count, most)
		}
	}
}

// In the header of an if or a switch, an assignment to a field reads like a mere condition, and is easily missed.
func TestNoHeaderAssignsToAField(t *testing.T) {
	t.Parallel()
	positions, files := sources(t)
	for _, file := range files {
		for node := range ast.Preorder(file) {
			var header ast.Stmt
			switch node := node.(type) {
			case *ast.IfStmt:
				header = node.Init
			case *ast.SwitchStmt:
				header = node.Init
			}
			assignment, ok := header.(*ast.AssignStmt)
			if ok && slices.ContainsFunc(assignment.Lhs, namesAField) {
				t.Errorf("%s: give the assignment its own line", positions.Position(assignment.Pos()))
			}
		}
	}
}

func namesAField(target ast.Expr) bool {
	for node := range ast.Preorder(target) {
		if _, ok := node.(*ast.SelectorExpr); ok {
			return true
		}
	}
	return false
}
