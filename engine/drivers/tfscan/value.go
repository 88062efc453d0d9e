package tfscan

import (
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"github.com/chant-bot/chant/engine/digest"
)

// value is the set of alternatives that an expression may evaluate to.
type value []*term

// term is one alternative.
type term struct {
	kind  termKind
	text  string
	items map[string]value // of a list, by index; under wild, those whose key is not known
	state *RemoteState
	// exactKeys says that a map certainly has each key of items.
	exactKeys bool
}

type termKind int

const (
	textTerm termKind = iota // also a number or a boolean
	nullTerm
	listTerm
	mapTerm
	stateTerm   // a terraform_remote_state data source, or its instances
	outputsTerm // the outputs of one
)

// Markers for the unknown parts of a text.
const (
	wild = "\x00"
	// fromEnv is what a TF_VAR_ variable would set in place of a default.
	fromEnv = "\x01"
	markers = wild + fromEnv
)

func text(s string) value { return value{{text: s}} }

func unknown() value { return text(wild) }

func listOf(elements value) value {
	return value{{kind: listTerm, items: map[string]value{wild: elements}}}
}

func (t *term) known() bool { return t.kind == textTerm && !strings.ContainsAny(t.text, markers) }

func (t *term) keys() []string { return slices.Sorted(maps.Keys(t.items)) }

// certain returns the text of a value that has no other alternative.
func (v value) certain() (string, bool) {
	if len(v) != 1 || !v[0].known() {
		return "", false
	}
	return v[0].text, true
}

func fromCty(v cty.Value) value {
	switch {
	case !v.IsKnown():
	case v.IsNull():
		return value{{kind: nullTerm}}
	case v.Type() == cty.String:
		return text(v.AsString())
	case v.Type() == cty.Bool:
		return text(strconv.FormatBool(v.True()))
	case v.Type() == cty.Number:
		if n, accuracy := v.AsBigFloat().Int64(); accuracy == big.Exact {
			return text(strconv.FormatInt(n, 10))
		}
	}
	return unknown()
}

func fromDigest(v digest.Value) value {
	if s, ok := v.Text(); ok {
		return text(s)
	}
	t := &term{items: map[string]value{}}
	switch v.Kind() {
	case digest.Absent, digest.Null:
		t.kind = nullTerm
	case digest.Array:
		t.kind = listTerm
		for i := range v.Len() {
			t.items[strconv.Itoa(i)] = fromDigest(v.At(i))
		}
	case digest.Object:
		t.kind = mapTerm
		t.exactKeys = true
		for _, key := range v.Keys() {
			t.items[key] = fromDigest(v.Get(key))
		}
	default:
		t.text = v.String()
	}
	return value{t}
}

// maxTerms bounds the alternatives of a value.
const maxTerms = 64

// union returns the alternatives of all values, or unknown if there are none or too many.
func (m *module) union(values ...value) value {
	var all value
	for _, v := range values {
		for _, t := range v {
			same := func(o *term) bool { return o == t || o.kind == textTerm && t.kind == textTerm && o.text == t.text }
			if !slices.ContainsFunc(all, same) {
				all = append(all, t)
			}
			if len(all) > maxTerms || !m.spend(stepCost) {
				return m.opaque(values...)
			}
		}
	}
	if len(all) == 0 {
		return unknown()
	}
	return all
}

// maxText bounds the bytes of all alternatives of a text. A long one has fewer of them.
const maxText = 256 << 10

// concat joins texts in every combination.
func (m *module) concat(parts ...value) value {
	size := 1
	for _, part := range parts {
		for _, t := range part[:min(1, len(part))] {
			size += len(t.text)
		}
	}
	most, heads := min(maxTerms, max(1, maxText/size)), [][]byte{nil}
	for _, part := range parts {
		if len(heads)*len(part) > most {
			part = m.opaque(part)
		}
		tails := m.mapText(part, func(tail string) string { return tail })
		var next [][]byte
		for _, head := range heads {
			if len(tails) > 1 {
				head = slices.Clip(head) // so that each append copies; a single tail is appended in place
			}
			for _, tail := range tails {
				if !m.spend(len(tail.text)) {
					return unknown()
				}
				next = append(next, append(head, tail.text...))
			}
		}
		heads = next
	}
	var result value
	for _, head := range heads {
		m.spend(len(head))
		result = append(result, &term{text: string(head)})
	}
	return m.union(result)
}

// mapText applies f to each alternative. One that is not a text counts as unknown.
func (m *module) mapText(v value, f func(string) string) value {
	var out value
	for _, t := range v {
		if t.kind != textTerm {
			t = m.opaque(value{t})[0]
		}
		s := f(t.text)
		if !m.spend(stepCost + len(s)) {
			return unknown()
		}
		out = append(out, &term{text: s})
	}
	return out
}

// index returns the elements of v that key may select.
func (m *module) index(v, key value) value {
	var found []value
	for _, t := range v {
		for _, k := range key {
			found = append(found, m.indexTerm(t, k)...)
		}
	}
	return m.union(found...)
}

func (m *module) indexTerm(t, key *term) []value {
	switch {
	case t.kind == stateTerm && key.text == "outputs":
		return []value{{{kind: outputsTerm, state: t.state}}}
	case t.kind == stateTerm, t.kind == textTerm:
		return []value{{t}} // an instance, or a part of something unknown
	case t.kind == outputsTerm && key.known():
		t.state.outputs[key.text] = true
		return []value{unknown()}
	case t.kind == outputsTerm:
		return []value{m.opaque(value{t})}
	case key.known():
		return []value{t.items[key.text], t.items[wild]}
	case !m.spend(stepCost * len(t.items)):
		return nil
	}
	var all []value
	for _, k := range t.keys() {
		all = append(all, t.items[k])
	}
	return all
}

func (m *module) elements(v value) value { return m.index(v, unknown()) }

// keys returns what each.key may be. Lists are taken as sets, whose keys are their elements.
func (m *module) keys(v value) value {
	var all []value
	for _, t := range v {
		if t.kind != mapTerm {
			all = append(all, m.elements(value{t}))
			continue
		}
		for _, k := range t.keys() {
			all = append(all, text(k))
		}
	}
	return m.union(all...)
}

// opaque is the result of an operation that is not modelled. Its operands may end up
// anywhere, so they count as used.
func (m *module) opaque(operands ...value) value {
	for _, v := range operands {
		m.consume(v, asFragment)
	}
	return unknown()
}

type consumption struct {
	term *term
	use  usage
}

// consume records the paths and remote states in a value that leaves the evaluator.
func (m *module) consume(v value, use usage) {
	m.depth++ // values that contain each other can be deeper than any expression
	defer func() { m.depth-- }()
	if m.depth > 2*maxDepth {
		m.budget = -1
	}
	for _, t := range v {
		switch {
		case !m.spend(stepCost + len(t.text)):
			return
		case t.kind == textTerm:
			m.inputs.addText(t.text, use, m.dir)
		case t.state != nil:
			t.state.all = true
		case !m.consumed[consumption{t, use}]:
			m.consumed[consumption{t, use}] = true
			for _, k := range t.keys() {
				m.consume(text(k), asFragment)
				m.consume(t.items[k], use)
			}
		}
	}
}
