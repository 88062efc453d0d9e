// Package standin makes and traces the values with which a root is planned before an upstream output is known.
//
// A stand-in is a string or a number that occurs nowhere else. A template is a value that contains stand-ins, alone
// or within text. Once the output is known, [Set.Bind] finds the value of each stand-in, and [Bindings.Fill] turns a
// template into the value to expect.
package standin

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Set is a list of stand-ins.
type Set []digest.Value

// textOf returns a string or a number as it appears within other text.
func textOf(v digest.Value) (string, bool) {
	if number, ok := v.NumberText(); ok {
		return number, true
	}
	return v.Text()
}

// Numbers returns the stand-ins that are numbers.
func (s Set) Numbers() Set {
	return slices.DeleteFunc(slices.Clone(s), func(v digest.Value) bool { return v.Kind() != digest.Number })
}

// Texts returns the stand-ins as they appear within other text.
func (s Set) Texts() []string {
	texts := make([]string, len(s))
	for i, v := range s {
		texts[i], _ = textOf(v)
	}
	return texts
}

// inText reports whether a text contains a stand-in.
func (s Set) inText(text string) bool {
	return slices.ContainsFunc(s, func(v digest.Value) bool { return index(text, v) >= 0 })
}

// index returns the position of a stand-in within a text, or -1. A number counts only as a whole word, because its
// digits may be a part of any ID.
func index(text string, standIn digest.Value) int {
	wanted, _ := textOf(standIn)
	for from := 0; ; {
		i := strings.Index(text[from:], wanted)
		if i < 0 {
			return -1
		}
		start := from + i
		end := start + len(wanted)
		isWord := !isAlphanumeric(text, start-1) && !isAlphanumeric(text, end)
		if isWord || standIn.Kind() != digest.Number {
			return start
		}
		from = start + 1
	}
}

func isAlphanumeric(text string, i int) bool {
	if i < 0 || i >= len(text) {
		return false
	}
	return strings.IndexByte("0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ", text[i]) >= 0
}

// In reports whether a value is a template.
func (s Set) In(v digest.Value) bool {
	if s.isInScalarOrKey(v) {
		return true
	}
	for i := range v.Len() {
		if s.In(v.At(i)) {
			return true
		}
	}
	return false
}

func (s Set) isInScalarOrKey(v digest.Value) bool {
	if text, ok := textOf(v); ok {
		return s.inText(text)
	}
	return slices.ContainsFunc(v.Keys(), s.inText)
}

func fieldsOf(object digest.Value) map[string]digest.Value {
	fields := map[string]digest.Value{}
	for i, key := range object.Keys() {
		fields[key] = object.At(i)
	}
	return fields
}

func itemsOf(array digest.Value) []digest.Value {
	items := make([]digest.Value, array.Len())
	for i := range items {
		items[i] = array.At(i)
	}
	return items
}
