package rootconfig

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Modules are a root and the modules that it calls, by the keys of init's manifest: "" is the root,
// and "a.b" is module.a.module.b.
type Modules map[string]tffiles.Module

// scope is where an expression is evaluated.
type scope struct {
	module  string
	forEach hcl.Expression // of its block, or nil
}

type definition struct {
	scope

	expr hcl.Expression
}

// symbol is a name in a module: local.a, var.a, output.a, output for all outputs, or data.a.b.
type symbol struct{ module, name string }

// index has the definitions of each symbol, including those in override files.
type index struct {
	symbols map[symbol][]definition
	texts   map[string][]byte
}

func (modules Modules) index() index {
	x := index{map[symbol][]definition{}, map[string][]byte{}}
	for _, key := range slices.Sorted(maps.Keys(modules)) {
		for _, file := range modules[key] {
			x.texts[file.Path] = file.Text
		}
		for _, b := range modules[key].Blocks("locals") {
			for _, a := range arguments(b.Body) {
				x.define(symbol{key, "local." + a.Name}, scope{module: key}, a.Expr)
			}
		}
		for _, b := range modules[key].Blocks("output") {
			x.define(symbol{key, "output." + b.Labels[0]}, scope{module: key}, tffiles.Argument(b.Body, "value"))
			x.define(symbol{key, "output"}, scope{module: key}, tffiles.Argument(b.Body, "value"))
		}
		for _, b := range slices.Concat(modules[key].Blocks("module"), modules[key].Blocks("data")) {
			for _, a := range arguments(b.Body) {
				name := symbol{key, "data." + strings.Join(b.Labels, ".")}
				if b.Type == "module" {
					name = symbol{child(key, b.Labels[0]), "var." + a.Name}
				}
				x.define(name, scopeOf(key, b), a.Expr)
			}
		}
	}
	return x
}

func (x index) define(name symbol, in scope, e hcl.Expression) {
	x.symbols[name] = append(x.symbols[name], definition{in, e})
}

func (x index) text(r hcl.Range) []byte { return r.SliceBytes(x.texts[r.Filename]) }

func scopeOf(key string, b *hcl.Block) scope { return scope{key, tffiles.Argument(b.Body, "for_each")} }

func child(key, call string) string { return strings.TrimPrefix(key+"."+call, ".") }

// prefix returns the start of the addresses in a module.
func prefix(key string) string {
	if key == "" {
		return ""
	}
	return "module." + strings.ReplaceAll(key, ".", ".module.") + "."
}

// laterAttribute matches the attribute after a splat or a computed index, where HCL ends a reference.
var laterAttribute = regexp.MustCompile(`^(?:\[[^\]]*\]|\.\*)+\.([\w-]+)`)

// names returns the parts of a reference without its indexes.
func (x index) names(ref hcl.Traversal) []string {
	names := []string{ref.RootName()}
	for _, step := range ref[1:] {
		if attr, ok := step.(hcl.TraverseAttr); ok {
			names = append(names, attr.Name)
		}
	}
	rest := ref.SourceRange()
	rest.Start.Byte, rest.End.Byte = rest.End.Byte, rest.End.Byte+200
	if later := laterAttribute.FindSubmatch(x.text(rest)); later != nil {
		names = append(names, string(later[1]))
	}
	return names
}

// flow follows references to the data sources that a value may come from. It evaluates nothing.
type flow struct {
	index

	// wanted is given a data source and the attributes read of it; none means the whole object.
	wanted func(kind, name string, path []string) bool
	// function is the name of a function whose result is wanted too, or "".
	function string
	known    map[question]string
	// certain leaves out references that a condition may discard, such as a default that is overridden.
	certain bool
	depth   int // of lookups
}

type question struct {
	symbol

	path string
}

// templates matches the types of data source whose result contains their arguments.
var templates = regexp.MustCompile(`^template_|cloudinit_config$|_policy_document$|_iam_policy$`)

func (x index) flow(wanted func(kind, name string, path []string) bool) flow {
	return flow{index: x, wanted: wanted, known: map[question]string{}}
}

// origin returns the address of a wanted data source that the part of e at path may come from, or "".
func (f flow) origin(in scope, e hcl.Expression, path []string) string {
	switch e := e.(type) {
	case nil:
		return ""
	case *hclsyntax.ScopeTraversalExpr:
		return f.follow(in, append(f.names(e.Traversal), path...))
	case *hclsyntax.ObjectConsExpr:
		for _, item := range e.Items {
			if len(path) > 0 && hcl.ExprAsKeyword(item.KeyExpr) == path[0] {
				return f.origin(in, item.ValueExpr, path[1:])
			}
		}
	}
	if f.function != "" && calls(e, f.function) {
		return f.function
	}
	for _, ref := range e.Variables() {
		if f.certain && isOptional(e, ref) {
			continue
		}
		if found := f.follow(in, f.names(ref)); found != "" {
			return found
		}
	}
	return ""
}

func isOptional(e hcl.Expression, ref hcl.Traversal) (optional bool) {
	if native, ok := e.(hclsyntax.Expression); ok {
		_ = hclsyntax.VisitAll(native, func(n hclsyntax.Node) hcl.Diagnostics {
			var chooses bool
			switch n := n.(type) {
			case *hclsyntax.ConditionalExpr, *hclsyntax.ForExpr:
				chooses = true
			case *hclsyntax.FunctionCallExpr:
				chooses = strings.HasPrefix(n.Name, "coalesce") || n.Name == "lookup"
			}
			optional = optional || chooses && n.Range().Overlaps(ref.SourceRange())
			return nil
		})
	}
	return optional
}

func (f flow) follow(in scope, names []string) string {
	switch kind := names[0]; {
	case len(names) < 2:
		return ""
	case kind == "each" && names[1] == "value" && !f.certain:
		return f.origin(scope{module: in.module}, in.forEach, nil)
	case kind == "local" || kind == "var":
		return f.lookup(symbol{in.module, kind + "." + names[1]}, names[2:])
	case kind == "module" && len(names) == 2:
		return f.lookup(symbol{child(in.module, names[1]), "output"}, nil)
	case kind == "module":
		return f.lookup(symbol{child(in.module, names[1]), "output." + names[2]}, names[3:])
	case kind != "data" || len(names) < 3:
		return ""
	case f.wanted(names[1], names[2], names[3:]):
		return prefix(in.module) + strings.Join(names[:3], ".")
	case templates.MatchString(names[1]) || names[1] == "aws_iam_session_context":
		return f.lookup(symbol{in.module, strings.Join(names[:3], ".")}, nil)
	}
	return ""
}

// maxPath bounds the work for definitions that refer to themselves.
const maxPath = 2

// maxChain bounds the stack for definitions that each refer to the next.
const maxChain = 10_000

func (f flow) lookup(name symbol, path []string) string {
	path = path[:min(len(path), maxPath)]
	key := question{name, strings.Join(path, ".")}
	f.depth++
	if _, asked := f.known[key]; !asked && f.depth <= maxChain {
		f.known[key] = "" // ends a cycle
		for _, d := range f.symbols[name] {
			if f.known[key] == "" {
				f.known[key] = f.origin(d.scope, d.expr, path)
			}
		}
	}
	return f.known[key]
}
