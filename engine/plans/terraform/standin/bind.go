package standin

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Bindings are the values of some stand-ins, by the text of each.
type Bindings map[string]binding

type binding struct{ standIn, value digest.Value }

// Bind adds to b the values that the stand-ins of an output's template have in the real output. It reports whether
// the two are equal otherwise.
func (s Set) Bind(b Bindings, template, actual digest.Value) bool {
	switch {
	case slices.ContainsFunc(s, template.Equal):
		return b.add(template, actual)
	case !s.In(template):
		return template.Equal(actual) || template.IsNull() && actual.IsNull()
	case template.Kind() != actual.Kind() || template.Len() != actual.Len():
		return false
	case template.Kind() == digest.Array:
		return s.bindItems(b, itemsOf(template), itemsOf(actual))
	}
	for i, key := range template.Keys() {
		if !s.Bind(b, template.At(i), actual.Get(key)) {
			return false
		}
	}
	return template.Kind() == digest.Object
}

func (b Bindings) add(standIn, value digest.Value) bool {
	text, _ := textOf(standIn)
	if known, bound := b[text]; bound {
		return known.value.Equal(value)
	}
	b[text] = binding{standIn, value}
	return standIn.Kind() == value.Kind()
}

// bindItems pairs the items of two arrays. The place of a new item in a set depends on its value, so the known items
// are paired first, and the others in the order in which they remain.
func (s Set) bindItems(b Bindings, templates, actual []digest.Value) bool {
	if s.bindInOrder(b, templates, actual) {
		return true
	}
	var open []digest.Value
	for _, t := range templates {
		if s.In(t) {
			open = append(open, t)
			continue
		}
		i := slices.IndexFunc(actual, t.Equal)
		if i < 0 {
			return false
		}
		actual = slices.Delete(actual, i, i+1)
	}
	return s.bindInOrder(b, open, actual)
}

// bindInOrder changes b only if every pair matches.
func (s Set) bindInOrder(b Bindings, templates, actual []digest.Value) bool {
	trial := maps.Clone(b)
	for i, t := range templates {
		if !s.Bind(trial, t, actual[i]) {
			return false
		}
	}
	maps.Copy(b, trial)
	return true
}

// Fill returns a template with the value of each bound stand-in in its place.
func (b Bindings) Fill(template digest.Value) digest.Value {
	switch template.Kind() {
	case digest.String:
		text, _ := template.Text()
		return digest.StringOf(b.FillText(text))
	case digest.Number:
		number, _ := template.NumberText()
		if known, bound := b[number]; bound {
			return known.value
		}
	case digest.Array:
		items := itemsOf(template)
		for i, item := range items {
			items[i] = b.Fill(item)
		}
		return digest.ArrayOf(items...)
	case digest.Object:
		fields := map[string]digest.Value{}
		for i, key := range template.Keys() {
			fields[b.FillText(key)] = b.Fill(template.At(i))
		}
		return digest.ObjectOf(fields)
	case digest.Absent, digest.Null, digest.Bool:
	}
	return template
}

// FillText is Fill for a text, such as an address. It never searches a value that it has put in.
func (b Bindings) FillText(text string) string {
	var filled strings.Builder
	for {
		first := len(text)
		var found string
		for name, known := range b {
			if i := index(text, known.standIn); i >= 0 && i < first {
				first = i
				found = name
			}
		}
		filled.WriteString(text[:first])
		if found == "" {
			return filled.String()
		}
		value, _ := textOf(b[found].value)
		filled.WriteString(value)
		text = text[first+len(found):]
	}
}
