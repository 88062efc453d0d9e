package chant_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// essential programs are on every Debian system.
var essential = []string{"bash", "cat", "chown", "cp", "env", "grep", "install", "sh", "tar", "taskset"}

// programArgument is the position of the program's name in each function that needs one.
var programArgument = map[string]int{
	"testenv.Program": 1, "testenv.OnPath": 1, "testenv.Find": 0,
	"exec.Command": 0, "exec.CommandContext": 1, "osexec.Command": 0, "osexec.CommandContext": 1,
}

// generators excludes the code that writes the fixtures of a release. It runs by hand, in that release's source tree.
const generators = ":!cmd/chant/testdata/released"

// A developer's machine has programs that the workflows' container lacks, so a missing one would show only there.
func TestCIInstallsEveryProgramThatATestNames(t *testing.T) {
	t.Parallel()
	installed := slices.Concat(essential, matches(t, ".ci/run", `(?m)^need (\S+)`), matches(t, "Makefile", `(?m)^\w+_PROGRAMS := (.*)`))
	installed = append(installed, "moto_server") // from moto
	files, err := exec.CommandContext(t.Context(), "git", "ls-files", "*_test.go", "*test/*.go", "engine/drivers/testenv/*.go", generators).Output()
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for file := range strings.FieldsSeq(string(files)) {
		source, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range programsOf(source) {
			all = append(all, name)
			if !strings.Contains(name, "/") && !slices.Contains(installed, name) {
				t.Errorf("%s needs %s; install it in .ci/run, or with make tools", file, name)
			}
		}
	}
	for _, name := range []string{"chromium", "gpgv", "zsh"} {
		if !slices.Contains(all, name) {
			t.Errorf("found no test that needs %s", name)
		}
	}
}

// matches returns the words of a pattern's group in a file.
func matches(t *testing.T, file, pattern string) (words []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
		words = append(words, strings.Fields(match[1])...)
	}
	return words
}

// programsOf returns the programs that a file names in a call, or in the literal of a loop around one.
func programsOf(file *ast.File) (names []string) {
	ast.PreorderStack(file, nil, func(n ast.Node, outer []ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return true
		}
		if i, ok := programArgument[types.ExprString(call.Fun)]; ok {
			for _, value := range valuesOf(call.Args[i], outer) {
				if name, err := strconv.Unquote(types.ExprString(value)); err == nil {
					names = append(names, name)
				}
			}
		}
		return true
	})
	return names
}

// valuesOf returns the elements or keys that a loop gives a variable, or else the expression itself.
func valuesOf(e ast.Expr, outer []ast.Node) (values []ast.Expr) {
	is := func(variable ast.Expr) bool {
		return variable != nil && types.ExprString(variable) == types.ExprString(e)
	}
	for _, n := range outer {
		loop, ok := n.(*ast.RangeStmt)
		if !ok {
			continue
		}
		literal, ok := loop.X.(*ast.CompositeLit)
		if !ok {
			continue
		}
		for _, element := range literal.Elts {
			if pair, ok := element.(*ast.KeyValueExpr); ok && is(loop.Key) {
				values = append(values, pair.Key)
			} else if is(loop.Value) {
				values = append(values, element)
			}
		}
	}
	return append(values, e)
}
