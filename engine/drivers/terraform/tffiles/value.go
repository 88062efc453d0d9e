package tffiles

import (
	"math"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/gohcl"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"
	"github.com/zclconf/go-cty/cty"
)

const (
	maxValue  = 256 << 20 // bytes
	valueSize = 64        // of a value without its content
	// maxExponent keeps a number cheap to write out. It is in bits.
	maxExponent = 1 << 14
)

// Value evaluates an expression without variables or functions. It refuses one that could fill the memory, such as
// nested loops or the number 1e999999999; see OverLimit.
func Value(e hcl.Expression) (cty.Value, hcl.Diagnostics) {
	var size float64
	if native, ok := e.(hclsyntax.Expression); ok {
		size = measure(native, extent{}).size
	} else if json.IsJSONExpression(e) { // it has only literals
		v, _ := e.Value(nil)
		for _, part := range cty.DeepValues(v) {
			size += literalSize(part)
		}
	}
	if diags := checkSize(size, e); diags != nil {
		return cty.DynamicVal, diags
	}
	return e.Value(nil)
}

// extent is an upper bound of a value and of the work to compute it.
type extent struct {
	size float64
	text bool // it may contain a string, which arithmetic can turn into any number
}

func (a extent) plus(b extent) extent { return extent{a.size + b.size, a.text || b.text} }

func literalSize(v cty.Value) float64 {
	switch {
	case !v.IsKnown() || v.IsNull():
	case v.Type() == cty.String:
		return valueSize + float64(len(v.AsString()))
	case v.Type() == cty.Number:
		exponent := math.Abs(float64(v.AsBigFloat().MantExp(nil)))
		if exponent > maxExponent {
			return math.Inf(1)
		}
		return valueSize + exponent
	}
	return valueSize
}

// measure returns an upper bound of an expression's value and of the work to compute it. item is the largest value that a
// loop around e may bind.
func measure(e hclsyntax.Expression, item extent) extent {
	sum := func(item extent, parts ...hclsyntax.Expression) extent {
		total := extent{size: valueSize}
		for _, part := range parts {
			total = total.plus(measure(part, item))
		}
		return total
	}
	loop := func(source hclsyntax.Expression, body ...hclsyntax.Expression) extent {
		all := measure(source, item)
		count := all.size / valueSize
		if tuple, ok := source.(*hclsyntax.TupleConsExpr); ok {
			count = float64(len(tuple.Exprs))
		}
		each := sum(extent{max(all.size, item.size), all.text || item.text}, body...)
		return all.plus(extent{count * each.size, each.text})
	}
	switch e := e.(type) {
	case *hclsyntax.LiteralValueExpr:
		return extent{literalSize(e.Val), e.Val.Type() == cty.String}
	case *hclsyntax.ScopeTraversalExpr, *hclsyntax.AnonSymbolExpr:
		return item.plus(extent{size: valueSize})
	case *hclsyntax.ForExpr:
		return loop(e.CollExpr, e.KeyExpr, e.ValExpr, e.CondExpr)
	case *hclsyntax.SplatExpr:
		return loop(e.Source, e.Each)
	case *hclsyntax.UnaryOpExpr:
		return computed(e.Op, sum(item, e.Val))
	case *hclsyntax.BinaryOpExpr:
		return computed(e.Op, sum(item, e.LHS, e.RHS))
	case *hclsyntax.TemplateExpr, *hclsyntax.TemplateJoinExpr, *hclsyntax.ObjectConsKeyExpr:
		return sum(item, parts(e)...).plus(extent{text: true})
	}
	return sum(item, parts(e)...)
}

func computed(op *hclsyntax.Operation, operands extent) extent {
	if op.Type == cty.Number && operands.text {
		return extent{size: math.Inf(1)}
	}
	return extent{size: operands.size}
}

// parts returns the operands that are evaluated once. A function call fails before its arguments are.
func parts(e hclsyntax.Expression) (all []hclsyntax.Expression) {
	switch e := e.(type) {
	case *hclsyntax.TemplateExpr:
		return e.Parts
	case *hclsyntax.TupleConsExpr:
		return e.Exprs
	case *hclsyntax.ObjectConsExpr:
		for _, item := range e.Items {
			all = append(all, item.KeyExpr, item.ValueExpr)
		}
	case *hclsyntax.ObjectConsKeyExpr:
		all = append(all, e.Wrapped)
	case *hclsyntax.TemplateWrapExpr:
		all = append(all, e.Wrapped)
	case *hclsyntax.TemplateJoinExpr:
		all = append(all, e.Tuple)
	case *hclsyntax.ParenthesesExpr:
		all = append(all, e.Expression)
	case *hclsyntax.RelativeTraversalExpr:
		all = append(all, e.Source)
	case *hclsyntax.IndexExpr:
		all = append(all, e.Collection, e.Key)
	case *hclsyntax.ConditionalExpr:
		all = append(all, e.Condition, e.TrueResult, e.FalseResult)
	}
	return all
}

// Decode fills a struct from a body in native syntax, as gohcl does, with the limit of Value.
func Decode(body hcl.Body, into any) hcl.Diagnostics {
	native, ok := body.(*hclsyntax.Body)
	if !ok {
		return hcl.Diagnostics{{Severity: hcl.DiagError, Summary: "JSON is not supported here"}}
	}
	var size float64
	diags := hclsyntax.VisitAll(native, func(n hclsyntax.Node) hcl.Diagnostics {
		if a, ok := n.(*hclsyntax.Attribute); ok {
			size += measure(a.Expr, extent{}).size
			return checkSize(size, a.Expr)
		}
		return nil
	})
	if diags.HasErrors() {
		return diags[:1]
	}
	return gohcl.DecodeBody(body, nil, into)
}

func checkSize(size float64, e hcl.Expression) hcl.Diagnostics {
	if size <= maxValue {
		return nil
	}
	return exceeded(e.Range().Filename, e.Range().Start.Line, "the value may exceed the limit of %d MiB", maxValue>>20)
}
