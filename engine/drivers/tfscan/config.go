package tfscan

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// config is the parsed configuration of one directory.
type config struct {
	files    []string
	unparsed []string
	// overLimit is about the first file that is too large or too deep to parse.
	overLimit   string
	syntaxError string            // of the first file in unparsed
	blocks      map[string]*block // by kind and name
	order       []*block

	backend     hclsyntax.Expression // an object with the backend's type as its key
	backendFile string
}

// block is a top-level block, merged with the blocks that override it.
type block struct {
	kind string
	name string // the labels, joined by dots
	args arguments
}

// arguments holds every definition of each argument. A nested block is an argument whose
// value is an object, as in JSON syntax.
type arguments map[string][]hclsyntax.Expression

func (a arguments) names() []string { return slices.Sorted(maps.Keys(a)) }

// find returns an empty block if there is none.
func (c *config) find(kind, name string) *block {
	if b := c.blocks[kind+" "+name]; b != nil {
		return b
	}
	return &block{kind: kind, name: name}
}

func (c *config) ofKind(kind string) []*block {
	return slices.DeleteFunc(slices.Clone(c.order), func(b *block) bool { return b.kind != kind })
}

func (c *config) empty() bool {
	return len(c.unparsed)+len(c.ofKind("resource"))+len(c.ofKind("module")) == 0
}

func (t *Tree) config(dir string) *config {
	if c := t.configs[dir]; c != nil {
		t.note(readList, dir)
		for _, file := range c.files {
			t.note(readText, file)
		}
		return c
	}
	c := &config{blocks: map[string]*block{}}
	t.configs[dir] = c
	for _, name := range tffiles.ConfigFiles(t.names(dir), tffiles.AnyPlanner) {
		file := path.Join(dir, name)
		c.files = append(c.files, file)
		if body, diags := tffiles.Parse(file, t.text(file)); diags.HasErrors() || !c.addFile(file, body) {
			c.unparsed, c.overLimit = append(c.unparsed, file), cmp.Or(c.overLimit, tffiles.OverLimit(diags))
		}
	}
	if len(c.unparsed) > 0 {
		c.syntaxError = cmp.Or(c.overLimit, t.syntaxError(c.unparsed[0]))
	}
	c.sort()
	return c
}

func (c *config) sort() {
	for _, key := range slices.Sorted(maps.Keys(c.blocks)) {
		c.order = append(c.order, c.blocks[key])
	}
}

func (t *Tree) parse(name string) (hcl.Body, bool) {
	body, diags := tffiles.Parse(name, t.text(name))
	return body, !diags.HasErrors()
}

func (c *config) addFile(file string, body hcl.Body) bool {
	var blocks hcl.Blocks
	complete := true
	if native, ok := body.(*hclsyntax.Body); ok {
		for _, b := range native.Blocks {
			blocks = append(blocks, b.AsHCLBlock())
		}
	} else {
		content, diags := body.Content(tffiles.Schema())
		blocks, complete = content.Blocks, !diags.HasErrors()
	}
	for _, b := range blocks {
		args, ok := argumentsOf(b.Body)
		complete = complete && ok
		if b.Type == "terraform" {
			c.addBackend(file, args)
			continue
		}
		merged := c.find(b.Type, strings.Join(b.Labels, "."))
		for name, exprs := range merged.args {
			args[name] = append(exprs, args[name]...)
		}
		merged.args = args
		c.blocks[merged.kind+" "+merged.name] = merged
	}
	return complete
}

func (c *config) addBackend(file string, settings arguments) {
	for _, e := range settings["backend"] {
		c.backend, c.backendFile = e, file
	}
	for _, e := range settings["cloud"] {
		c.backend, c.backendFile = objectExpr(arguments{"remote": {e}}), file
	}
}

func argumentsOf(body hcl.Body) (args arguments, complete bool) {
	args = arguments{}
	native, ok := body.(*hclsyntax.Body)
	if !ok {
		attributes, diags := body.JustAttributes()
		for name, a := range attributes {
			args[name] = append(args[name], fromJSON(a.Expr))
		}
		return args, !diags.HasErrors()
	}
	for name, a := range native.Attributes {
		args[name] = append(args[name], a.Expr)
	}
	for _, b := range native.Blocks {
		inner, _ := argumentsOf(b.Body)
		e := objectExpr(inner)
		for _, label := range slices.Backward(b.Labels) {
			e = objectExpr(arguments{label: {e}})
		}
		args[b.Type] = append(args[b.Type], e)
	}
	return args, true
}

func objectExpr(args arguments) hclsyntax.Expression {
	object := &hclsyntax.ObjectConsExpr{}
	for _, name := range args.names() {
		for _, e := range args[name] {
			object.Items = append(object.Items, hclsyntax.ObjectConsItem{KeyExpr: &hclsyntax.LiteralValueExpr{Val: cty.StringVal(name)}, ValueExpr: e})
		}
	}
	return object
}

// fromJSON rewrites a JSON expression in native syntax, so that one evaluator serves both.
func fromJSON(e hcl.Expression) hclsyntax.Expression {
	if pairs, diags := hcl.ExprMap(e); !diags.HasErrors() {
		object := &hclsyntax.ObjectConsExpr{}
		for _, p := range pairs {
			object.Items = append(object.Items, hclsyntax.ObjectConsItem{KeyExpr: fromJSON(p.Key), ValueExpr: fromJSON(p.Value)})
		}
		return object
	}
	if items, diags := hcl.ExprList(e); !diags.HasErrors() {
		tuple := &hclsyntax.TupleConsExpr{}
		for _, item := range items {
			tuple.Exprs = append(tuple.Exprs, fromJSON(item))
		}
		return tuple
	}
	v, _ := tffiles.Value(e)
	if v.Type() == cty.String {
		if template, diags := tffiles.ParseTemplate("", v.AsString()); !diags.HasErrors() {
			return template
		}
	}
	return &hclsyntax.LiteralValueExpr{Val: v}
}
