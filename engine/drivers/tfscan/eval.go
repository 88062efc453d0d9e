package tfscan

import (
	"slices"
	"strconv"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// bindings are the names that for_each, for and splat expressions introduce.
type bindings struct {
	name  string
	value value
	outer *bindings
}

func (b *bindings) with(name string, v value) *bindings {
	return &bindings{name: name, value: v, outer: b}
}

func (b *bindings) lookup(name string) value {
	for ; b != nil; b = b.outer {
		if b.name == name {
			return b.value
		}
	}
	return nil
}

const (
	splatItem = "*"
	maxDepth  = 2000
)

func (m *module) evalAll(b *bindings, exprs ...hclsyntax.Expression) []value {
	values := make([]value, len(exprs))
	for i, e := range exprs {
		values[i] = m.eval(b, e)
	}
	return values
}

func (m *module) eval(b *bindings, expr hclsyntax.Expression) value {
	m.depth++
	defer func() { m.depth-- }()
	if m.depth > maxDepth {
		m.budget = -1
	}
	if !m.spend(stepCost) {
		return unknown()
	}
	switch e := expr.(type) {
	case *hclsyntax.LiteralValueExpr:
		return fromCty(e.Val)
	case *hclsyntax.TemplateExpr:
		return m.concat(m.evalAll(b, e.Parts...)...)
	case *hclsyntax.TemplateWrapExpr:
		return m.eval(b, e.Wrapped)
	case *hclsyntax.ParenthesesExpr:
		return m.eval(b, e.Expression)
	case *hclsyntax.ScopeTraversalExpr:
		return m.traverse(m.reference(b, e.Traversal))
	case *hclsyntax.RelativeTraversalExpr:
		return m.traverse(m.eval(b, e.Source), e.Traversal)
	case *hclsyntax.IndexExpr:
		return m.index(m.eval(b, e.Collection), m.eval(b, e.Key))
	case *hclsyntax.SplatExpr:
		source := m.eval(b, e.Source) // a splat wraps what is not a list
		return listOf(m.eval(b.with(splatItem, m.union(source, m.elements(source))), e.Each))
	case *hclsyntax.AnonSymbolExpr:
		return m.union(b.lookup(splatItem))
	case *hclsyntax.TupleConsExpr:
		t := &term{kind: listTerm, items: map[string]value{}}
		for i, v := range m.evalAll(b, e.Exprs...) {
			t.items[strconv.Itoa(i)] = v
		}
		return value{t}
	case *hclsyntax.ObjectConsExpr:
		return m.object(b, e.Items...)
	case *hclsyntax.ObjectConsKeyExpr:
		if name := hcl.ExprAsKeyword(e.Wrapped); name != "" && !e.ForceNonLiteral {
			return text(name)
		}
		return m.eval(b, e.Wrapped)
	case *hclsyntax.ConditionalExpr:
		return m.conditional(b, e)
	case *hclsyntax.BinaryOpExpr:
		return m.binary(b, e)
	case *hclsyntax.UnaryOpExpr:
		v := m.eval(b, e.Val)
		if (m.exact || m.knowsEnv()) && negate(v) != nil {
			return negate(v)
		}
		return m.opaque(v)
	case *hclsyntax.TemplateJoinExpr:
		return m.opaque(m.eval(b, e.Tuple))
	case *hclsyntax.ForExpr:
		return m.loop(b, e)
	case *hclsyntax.FunctionCallExpr:
		return m.function(e, m.evalAll(b, e.Args...))
	}
	return unknown()
}

func stepKey(step hcl.Traverser) value {
	switch s := step.(type) {
	case hcl.TraverseAttr:
		return text(s.Name)
	case hcl.TraverseIndex:
		return fromCty(s.Key)
	}
	return unknown()
}

func (m *module) traverse(v value, steps hcl.Traversal) value {
	for _, step := range steps {
		v = m.index(v, stepKey(step))
	}
	return v
}

func (m *module) object(b *bindings, items ...hclsyntax.ObjectConsItem) value {
	t := &term{kind: mapTerm, items: map[string]value{}, exactKeys: true}
	for _, item := range items {
		v := m.eval(b, item.ValueExpr)
		keys := m.eval(b, item.KeyExpr)
		if _, certain := keys.certain(); !certain {
			t.exactKeys = false
		}
		for _, key := range keys {
			if !key.known() {
				key = m.opaque(value{key})[0]
			}
			t.items[key.text] = m.union(t.items[key.text], v)
		}
	}
	return value{t}
}

func (m *module) conditional(b *bindings, e *hclsyntax.ConditionalExpr) value {
	condition, _ := m.eval(b, e.Condition).certain()
	var yes, no value
	// In a unit, the branch that is not taken must not count as using a dependency.
	if m.unit == nil || condition != "false" {
		yes = m.eval(b, e.TrueResult)
	}
	if m.unit == nil || condition != "true" {
		no = m.eval(b, e.FalseResult)
	}
	switch condition {
	case "true":
		return yes
	case "false":
		return no
	}
	return m.union(yes, no)
}

// binary decides only comparisons of names, which is how configurations tell environments
// apart. Numbers and booleans are left open, since their types are not tracked.
func (m *module) binary(b *bindings, e *hclsyntax.BinaryOpExpr) value {
	operands := m.evalAll(b, e.LHS, e.RHS)
	left, right := operands[0], operands[1]
	if v := decide(e, left, right); v != nil && (m.exact || m.knowsEnv()) {
		return v
	}
	if v := m.compare(e, left, right); v != nil {
		return v
	}
	if isName(left) && isName(right) && (e.Op == hclsyntax.OpEqual || e.Op == hclsyntax.OpNotEqual) {
		return text(strconv.FormatBool((left[0].text == right[0].text) == (e.Op == hclsyntax.OpEqual)))
	}
	return m.opaque(slices.DeleteFunc(slices.Concat(left, right), func(t *term) bool { return t.kind == textTerm }))
}

func isName(v value) bool {
	s, ok := v.certain()
	_, err := strconv.ParseFloat(s, 64)
	return ok && err != nil && s != "true" && s != "false"
}

// loop evaluates the body once, for all elements together.
func (m *module) loop(b *bindings, e *hclsyntax.ForExpr) value {
	source := m.eval(b, e.CollExpr)
	keys := m.keys(source)
	if slices.ContainsFunc(source, func(t *term) bool { return t.kind != mapTerm }) {
		keys = m.union(keys, unknown()) // the keys of a list are its indexes
	}
	b = b.with(e.KeyVar, keys).with(e.ValVar, m.elements(source))
	m.eval(b, e.CondExpr)
	if e.KeyExpr == nil {
		return listOf(m.eval(b, e.ValExpr))
	}
	result := m.object(b, hclsyntax.ObjectConsItem{KeyExpr: e.KeyExpr, ValueExpr: e.ValExpr})
	result[0].exactKeys = false // the body may never run
	if e.Group {
		return m.opaque(result)
	}
	return result
}
