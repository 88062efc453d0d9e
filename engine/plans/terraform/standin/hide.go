package standin

import (
	"slices"

	"github.com/chant-bot/chant/engine/digest"
)

// Unknown is Terraform's wording for a value that a plan does not know.
const Unknown = "(known after apply)"

// Hide makes the parts of a planned value that contain a stand-in unknown. unknown is a tree of the value's shape with
// true at each unknown part, as in Terraform's plans. A map is hidden as a whole if a key contains one.
func (s Set) Hide(value, unknown digest.Value) (shown, nowUnknown digest.Value) {
	if s.isInScalarOrKey(value) {
		return digest.NullValue(), digest.BoolOf(true)
	}
	return s.eachPart(value, unknown, s.Hide)
}

// Show is like Hide, but for people: it keeps map keys and the text around a stand-in. A reviewer must see that text,
// because it may be a whole policy.
func (s Set) Show(value, unknown digest.Value) (shown, nowUnknown digest.Value) {
	text, isText := value.Text()
	switch {
	case slices.ContainsFunc(s, value.Equal):
		return digest.NullValue(), digest.BoolOf(true)
	case isText && s.inText(text):
		return digest.StringOf(s.asUnknown().FillText(text)), digest.BoolOf(false)
	}
	return s.eachPart(value, unknown, s.Show)
}

func (s Set) asUnknown() Bindings {
	b := Bindings{}
	for _, standIn := range s {
		text, _ := textOf(standIn)
		b[text] = binding{standIn, digest.StringOf(Unknown)}
	}
	return b
}

// A conversion returns a planned value and its unknown parts without stand-ins.
type conversion func(value, unknown digest.Value) (shown, nowUnknown digest.Value)

// eachPart converts the items or fields that contain a stand-in.
func (s Set) eachPart(value, unknown digest.Value, convert conversion) (shown, nowUnknown digest.Value) {
	switch {
	case !s.In(value):
		return value, unknown
	case value.Kind() == digest.Array:
		return eachItem(value, unknown, convert)
	}
	values := fieldsOf(value)
	marks := fieldsOf(unknown)
	for key, field := range values {
		if s.In(field) {
			values[key], marks[key] = convert(field, unknown.Get(key))
		}
	}
	return digest.ObjectOf(values), digest.ObjectOf(marks)
}

func eachItem(value, unknown digest.Value, convert conversion) (shown, nowUnknown digest.Value) {
	values := make([]digest.Value, value.Len())
	marks := make([]digest.Value, value.Len())
	for i := range values {
		values[i], marks[i] = convert(value.At(i), unknown.At(i))
		if marks[i].IsAbsent() {
			marks[i] = digest.BoolOf(false)
		}
	}
	return digest.ArrayOf(values...), digest.ArrayOf(marks...)
}
