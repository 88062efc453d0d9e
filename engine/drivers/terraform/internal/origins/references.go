package origins

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// reference is a name followed by attributes and indexes. A computed index is every.
type reference struct {
	steps []string
	// locates is set if the value says where to read something, such as a file that a resource has written.
	locates bool
}

// references returns what the part of an expression at a path is made of.
func references(e hcl.Expression, path []string) []reference {
	switch e := e.(type) {
	case nil, *hclsyntax.LiteralValueExpr, *hclsyntax.AnonSymbolExpr:
		return nil
	case *hclsyntax.ScopeTraversalExpr:
		return []reference{{steps: append(stepsOf(e.Traversal), path...)}}
	case *hclsyntax.RelativeTraversalExpr:
		return references(e.Source, append(stepsOf(e.Traversal), path...))
	case *hclsyntax.IndexExpr:
		return append(references(e.Collection, append([]string{every}, path...)), references(e.Key, nil)...)
	case *hclsyntax.SplatExpr:
		return append(references(e.Source, splatPath(e)), references(e.Each, nil)...)
	case *hclsyntax.ParenthesesExpr:
		return references(e.Expression, path)
	case *hclsyntax.TemplateWrapExpr:
		return references(e.Wrapped, path)
	case *hclsyntax.ConditionalExpr:
		return slices.Concat(references(e.Condition, nil), references(e.TrueResult, path), references(e.FalseResult, path))
	case *hclsyntax.ObjectConsExpr:
		return inObject(e, path)
	case *hclsyntax.FunctionCallExpr:
		return inCall(e, path)
	case *hclsyntax.TemplateExpr:
		return inAll(e.Parts...)
	case *hclsyntax.TupleConsExpr:
		return inAll(e.Exprs...)
	case *hclsyntax.BinaryOpExpr:
		return inAll(e.LHS, e.RHS)
	case *hclsyntax.ForExpr:
		return inFor(e)
	}
	var all []reference
	for _, traversal := range e.Variables() {
		all = append(all, reference{steps: stepsOf(traversal)})
	}
	return all
}

func inAll(expressions ...hclsyntax.Expression) (all []reference) {
	for _, e := range expressions {
		all = append(all, references(e, nil)...)
	}
	return all
}

func stepsOf(traversal hcl.Traversal) []string {
	steps := make([]string, len(traversal))
	for i, step := range traversal {
		steps[i] = every
		switch step := step.(type) {
		case hcl.TraverseRoot:
			steps[i] = step.Name
		case hcl.TraverseAttr:
			steps[i] = step.Name
		case hcl.TraverseIndex:
			if step.Key.Type() == cty.String && !step.Key.IsNull() {
				steps[i] = step.Key.AsString()
			}
		}
	}
	return steps
}

// splatPath returns the part of its source that a splat reads.
func splatPath(e *hclsyntax.SplatExpr) []string {
	if each, ok := e.Each.(*hclsyntax.RelativeTraversalExpr); ok && each.Source == e.Item {
		return append([]string{every}, stepsOf(each.Traversal)...)
	}
	return nil
}

func inObject(e *hclsyntax.ObjectConsExpr, path []string) (all []reference) {
	for _, item := range e.Items {
		key, isStatic := staticKey(item.KeyExpr)
		switch {
		case !isStatic:
			all = append(all, inAll(item.KeyExpr, item.ValueExpr)...)
		case len(path) == 0 || path[0] == every:
			all = append(all, references(item.ValueExpr, nil)...)
		case path[0] == key:
			all = append(all, references(item.ValueExpr, path[1:])...)
		}
	}
	return all
}

func staticKey(e hclsyntax.Expression) (string, bool) {
	if keyword := hcl.ExprAsKeyword(e); keyword != "" {
		return keyword, true
	}
	if key, ok := e.(*hclsyntax.ObjectConsKeyExpr); ok {
		return tffiles.Literal(key.Wrapped)
	}
	return "", false
}

func inCall(e *hclsyntax.FunctionCallExpr, path []string) []reference {
	function := strings.TrimPrefix(e.Name, "core::")
	if function == "lookup" && len(e.Args) > 1 && !e.ExpandFinal {
		if key, isStatic := tffiles.Literal(e.Args[1]); isStatic {
			return append(references(e.Args[0], append([]string{key}, path...)), inAll(e.Args[2:]...)...)
		}
	}
	readsFile := strings.HasPrefix(function, "file") || function == "templatefile"
	if readsFile && len(e.Args) > 0 {
		return append(locating(inAll(e.Args[0])), inAll(e.Args[1:]...)...)
	}
	return inAll(e.Args...)
}

func locating(all []reference) []reference {
	for i := range all {
		all[i].locates = true
	}
	return all
}

// inFor returns the references in a for expression, except those to the loop's own variables, which are parts of its
// collection.
func inFor(e *hclsyntax.ForExpr) []reference {
	isOwn := func(r reference) bool { return r.steps[0] == e.KeyVar || r.steps[0] == e.ValVar }
	return append(inAll(e.CollExpr), slices.DeleteFunc(inAll(e.KeyExpr, e.ValExpr, e.CondExpr), isOwn)...)
}
