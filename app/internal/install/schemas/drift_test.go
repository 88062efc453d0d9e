package schemas_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/app/internal/host/builtin"
	"github.com/chant-bot/chant/app/internal/install/schemas"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

func schemaOf(t *testing.T, name string) digest.Value {
	t.Helper()
	return must(digest.Decode(must(schemas.Get(name))(t)))(t)
}

// wordSets collects the property names of every object, and the words of every enum.
func wordSets(v digest.Value, into map[string]bool) map[string]bool {
	var words []string
	for i := range v.Get("enum").Len() {
		word, _ := v.Get("enum").At(i).Text()
		words = append(words, word)
	}
	constant, _ := v.Get("const").Text()
	into[setOf(words)], into[constant], into[setOf(v.Get("properties").Keys())] = true, true, true
	for i := range v.Len() {
		wordSets(v.At(i), into)
	}
	return into
}

func setOf(words []string) string { return strings.Join(slices.Sorted(slices.Values(words)), " ") }

// inspect visits the source files that match a pattern, except tests.
func inspect(t *testing.T, pattern string, visit func(n ast.Node, at token.Position)) {
	t.Helper()
	positions := token.NewFileSet()
	for _, path := range must(filepath.Glob(repository + pattern))(t) {
		if !strings.HasSuffix(path, "_test.go") {
			for n := range ast.Preorder(must(parser.ParseFile(positions, path, nil, parser.SkipObjectResolution))(t)) {
				visit(n, positions.Position(n.Pos()))
			}
		}
	}
}

func literal(n ast.Node) string {
	if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
		text, _ := strconv.Unquote(lit.Value)
		return text
	}
	return ""
}

// The parsers of package project list an object's fields, or a field's values, in one call.
func TestSchemasHaveTheFieldsAndValuesOfTheParsers(t *testing.T) {
	t.Parallel()
	sets, calls := map[string]bool{}, 0
	for _, name := range []string{"workspace", "config", "component", "op", "trust"} {
		wordSets(schemaOf(t, name), sets)
	}
	firstWord := map[string]int{"object": 3, "objects": 1, "oneOf": 1}
	inspect(t, "engine/project/*.go", func(n ast.Node, at token.Position) {
		if words := opStepFields(n); words != nil && !sets[setOf(words)] {
			t.Errorf("%s accepts %q; update the Op's schema to list exactly these", at, words)
		}
		call, ok := n.(*ast.CallExpr)
		if !ok || call.Ellipsis.IsValid() {
			return
		}
		method, ok := call.Fun.(*ast.SelectorExpr)
		if !ok || firstWord[method.Sel.Name] == 0 {
			return
		}
		var words []string
		for _, arg := range call.Args[firstWord[method.Sel.Name]:] {
			words = append(words, literal(arg))
		}
		if calls++; !sets[setOf(words)] {
			t.Errorf("%s accepts %q; update app/internal/install/schemas to list exactly these", at, words)
		}
	})
	if calls < 30 {
		t.Errorf("found only %d calls; has the parsers' reader changed?", calls)
	}
}

// opStepFields reads a row of the table of an Op's step kinds, and returns nil for other nodes.
func opStepFields(n ast.Node) []string {
	row, ok := n.(*ast.CompositeLit)
	if !ok {
		return nil
	}
	var words []string
	for _, element := range row.Elts {
		if pair, ok := element.(*ast.KeyValueExpr); ok && slices.Contains([]string{"required", "optional"}, types.ExprString(pair.Key)) {
			for _, word := range pair.Value.(*ast.CompositeLit).Elts {
				words = append(words, literal(word))
			}
		}
	}
	if words == nil {
		return nil
	}
	return append(words, "kind", "id")
}

// Step kinds read their fields in different ways, so each word in their source is tried as one.
func TestComponentSchemaHasTheFieldsOfEveryStepKind(t *testing.T) {
	t.Parallel()
	definitions := schemaOf(t, "component").Get("definitions")
	words := map[string]bool{}
	inspect(t, "app/internal/kinds/*/*.go", func(n ast.Node, _ token.Position) {
		if word := literal(n); token.IsIdentifier(word) {
			words[word] = true
		}
	})
	delete(words, "kind")    // the planner removes it
	delete(words, "package") // chant adds it to a publish-artifact step
	publish := must(builtin.Kinds().Of(project.Step{Kind: project.PublishArtifact}))(t)
	names := []string{"gate"}
	for _, kind := range builtin.Kinds() {
		if names = append(names, kind.Name); kind.Inputs == nil {
			continue // package project parses it
		}
		for word := range words {
			reader, input := kind, map[string]digest.Value{word: digest.StringOf("x")}
			if kind.Name == project.ZipPackage {
				reader, input = publish, map[string]digest.Value{"package": digest.ObjectOf(input)}
			}
			if listed := !definitions.Get(kind.Name).Get("properties").Get(word).IsAbsent(); listed != accepts(reader, input) {
				t.Errorf("%s: field %q: in the schema %t, accepted %t", kind.Name, word, listed, !listed)
			}
		}
	}
	if !wordSets(definitions.Get("step"), map[string]bool{})[setOf(names)] {
		t.Errorf("the schema should list the kinds %q", names)
	}
}

func accepts(kind kinds.Kind, input map[string]digest.Value) bool {
	_, err := kind.Inputs(fstest.MapFS{}, ".", input)
	return err == nil || !strings.Contains(err.Error(), "has no field") && !strings.Contains(err.Error(), "cannot set")
}

func TestDocumentSchemasHaveTheFieldsOfTheirTypes(t *testing.T) {
	t.Parallel()
	var check func(typ reflect.Type, sets map[string]bool)
	check = func(typ reflect.Type, sets map[string]bool) {
		if typ.Kind() == reflect.Slice {
			typ = typ.Elem()
		}
		if typ.Kind() != reflect.Struct {
			return
		}
		var names []string
		for f := range typ.Fields() {
			if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
				names = append(names, name)
				check(f.Type, sets)
			}
		}
		if !sets[setOf(names)] {
			t.Errorf("no object of the schema has the fields of %s: %q", typ, names)
		}
	}
	check(reflect.TypeFor[changeset.Document](), wordSets(schemaOf(t, "change-set"), map[string]bool{}))
	check(reflect.TypeFor[summary.Summary](), wordSets(schemaOf(t, "plan-summary"), map[string]bool{}))
}
