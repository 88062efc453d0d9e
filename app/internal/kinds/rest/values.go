package rest

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Unknown is the text of a value that is known only during the apply.
const Unknown = "\x00unknown"

// Text returns a string's text, or "".
func Text(v digest.Value) string {
	text, _ := v.Text()
	return text
}

// Scalar returns a string's text, or any other value's JSON.
func Scalar(v digest.Value) string {
	if text, ok := v.Text(); ok {
		return text
	}
	return v.String()
}

// Field returns the value at a path, whatever the case of its keys.
func Field(v digest.Value, path ...string) digest.Value {
	for _, key := range path {
		if i := slices.IndexFunc(v.Keys(), func(k string) bool { return strings.EqualFold(k, key) }); i >= 0 && v.Get(key).IsAbsent() {
			key = v.Keys()[i]
		}
		v = v.Get(key)
	}
	return v
}

// Fields returns the fields of an object.
func Fields(v digest.Value) map[string]digest.Value {
	fields := map[string]digest.Value{}
	for _, key := range v.Keys() {
		fields[key] = v.Get(key)
	}
	return fields
}

// Items returns the elements of an array, or the values of an object.
func Items(v digest.Value) []digest.Value {
	items := make([]digest.Value, v.Len())
	for i := range items {
		items[i] = v.At(i)
	}
	return items
}

// Contains reports whether any string in v contains one of texts.
func Contains(v digest.Value, texts ...string) bool {
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(Text(v), text) }) ||
		slices.ContainsFunc(Items(v), func(item digest.Value) bool { return Contains(item, texts...) })
}
