package tfscan

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"
)

// pureFunctions work on texts and lists of texts. Terraform takes most of them from the same library.
var pureFunctions = map[string]function.Function{
	"startswith": predicate(strings.HasPrefix), "endswith": predicate(strings.HasSuffix), "strcontains": predicate(strings.Contains),
	"upper": stdlib.UpperFunc, "title": stdlib.TitleFunc, "substr": stdlib.SubstrFunc, "strrev": stdlib.ReverseFunc,
	"trim": stdlib.TrimFunc, "trimspace": stdlib.TrimSpaceFunc, "chomp": stdlib.ChompFunc, "format": stdlib.FormatFunc,
	"regex": stdlib.RegexFunc, "regexall": stdlib.RegexAllFunc,
	"contains": stdlib.ContainsFunc, "element": stdlib.ElementFunc, "length": stdlib.LengthFunc, "slice": stdlib.SliceFunc,
	"concat": stdlib.ConcatFunc, "compact": stdlib.CompactFunc, "reverse": stdlib.ReverseListFunc,
}

func predicate(test func(s, part string) bool) function.Function {
	return function.New(&function.Spec{
		Params: []function.Parameter{{Type: cty.String}, {Type: cty.String}},
		Type:   function.StaticReturnType(cty.Bool),
		Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) {
			return cty.BoolVal(test(args[0].AsString(), args[1].AsString())), nil
		},
	})
}

// maxPure bounds the bytes of a text and the items of a list that a pure function gets.
const maxPure = 256

// hugeNumber matches an exponent or a width of format that would fill the memory.
var hugeNumber = regexp.MustCompile(`^[-+\d.]+[eEpP][-+]?\d{3,}$|%[^a-zA-Z]*\d{3}`)

// callPure evaluates a call of one of pureFunctions. It returns nil for any other function, or if an argument is not
// known.
func (m *module) callPure(name string, args []value) value {
	f, pure := pureFunctions[name]
	if !pure {
		return nil
	}
	params := f.Params()
	values := make([]cty.Value, len(args))
	for i, arg := range args {
		v, known := m.toCty(arg)
		var err error
		if known && i < len(params) {
			v, err = convert.Convert(v, params[i].Type)
		}
		if !known || err != nil {
			return nil
		}
		values[i] = v
	}
	if !m.spend(1024 * stepCost) {
		return nil
	}
	result, err := f.Call(values)
	switch {
	case err == nil:
		return m.fromResult(result)
	case name == "regex":
		return value{failed}
	}
	return nil
}

// toCty converts a text or a list of texts.
func (m *module) toCty(v value) (_ cty.Value, known bool) {
	if len(v) != 1 || v[0].kind != listTerm {
		return m.textToCty(v)
	}
	if len(v[0].items) > maxPure {
		return cty.NilVal, false
	}
	items := make([]cty.Value, len(v[0].items))
	for i := range items {
		items[i], known = m.textToCty(v[0].items[strconv.Itoa(i)])
		if !known {
			return cty.NilVal, false
		}
	}
	return cty.TupleVal(items), true
}

func (m *module) textToCty(v value) (_ cty.Value, known bool) {
	s, certain := v.certain()
	if !certain || len(s) > maxPure || !m.spend(4*stepCost) || hugeNumber.MatchString(s) || strings.Contains(s, checkoutDir) { // a run has another path
		return cty.NilVal, false
	}
	return cty.StringVal(s), true
}

func (m *module) fromResult(v cty.Value) value {
	if !v.IsKnown() || v.IsNull() || !v.CanIterateElements() {
		return fromCty(v)
	}
	t := &term{kind: listTerm, items: map[string]value{}}
	if v.Type().IsObjectType() {
		t.kind = mapTerm
	}
	for key, item := range v.Elements() {
		name, _ := fromCty(key).certain()
		t.items[name] = m.fromResult(item)
		m.spend(4 * stepCost)
	}
	return value{t}
}
