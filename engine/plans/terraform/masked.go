package terraform

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// MaskedValue is a changing value in which each sensitive part is a placeholder. See [IsPlaceholder].
type MaskedValue struct {
	Before digest.Value `json:"before,omitzero"`
	// After has null wherever Unknown, a tree of the same shape, has true.
	After   digest.Value `json:"after,omitzero"`
	Unknown digest.Value `json:"unknown,omitzero"`
}

var placeholder = regexp.MustCompile(`^\(sensitive value \d+\)$`)

// IsPlaceholder reports whether v replaces a sensitive part of a [MaskedValue]. Equal parts have equal placeholders.
func IsPlaceholder(v digest.Value) bool {
	text, _ := v.Text()
	return placeholder.MatchString(text)
}

// unmarkedSecret is chant's own mark on the attributes that have a secret outside their sensitive parts.
const unmarkedSecret = "unmarked_sensitive"

func maskedValues(action changeset.Action, change digest.Value, written []changeset.Attribute) map[string]MaskedValue {
	all := map[string]MaskedValue{}
	for _, a := range written {
		if !a.Sensitive && action != changeset.Read || marksOf(change).hideWhole(digest.Object) || hasTrue(change.Get(unmarkedSecret).Get(a.Path)) {
			continue
		}
		v := maskedValue(change, a.Path)
		if action == changeset.Read {
			v.Before = digest.Value{}
		}
		if v.Before.Len()+v.After.Len() > 0 || action == changeset.Read && !v.After.IsNull() {
			all[a.Path] = v
		}
	}
	return all
}

func maskedValue(change digest.Value, key string) MaskedValue {
	before, after, unknown := change.Get("before").Get(key), change.Get("after").Get(key), change.Get("after_unknown").Get(key)
	m := marksOf(change).field(key)
	k := masker{numbers: map[string]int{}, secrets: slices.Concat(markedTexts(before, m.before), markedTexts(after, m.after))}
	v := MaskedValue{Before: k.mask(before, m), After: k.mask(knownParts(after, unknown), m)}
	v.Unknown = unknownParts(v.After, unknown)
	return v
}

// unknownParts returns the tree of unknown marks for a masked value. It omits everything below a placeholder, such as the
// keys of a sensitive map.
func unknownParts(masked, unknown digest.Value) digest.Value {
	if !hasTrue(unknown) || masked.Len() == 0 {
		return digest.BoolOf(hasTrue(unknown))
	}
	return mapItems(masked, func(i int, key string) digest.Value {
		if masked.Kind() == digest.Array {
			return unknownParts(masked.At(i), unknown.At(i))
		}
		return unknownParts(masked.At(i), unknown.Get(key))
	})
}

// mapItems returns a list or an object with other items.
func mapItems(v digest.Value, item func(i int, key string) digest.Value) digest.Value {
	if v.Kind() == digest.Array {
		list := make([]digest.Value, v.Len())
		for i := range list {
			list[i] = item(i, "")
		}
		return digest.ArrayOf(list...)
	}
	fields := map[string]digest.Value{}
	for i, key := range v.Keys() {
		fields[key] = item(i, key)
	}
	return digest.ObjectOf(fields)
}

// masker replaces the sensitive parts of one attribute with numbered placeholders. It uses numbers because a reader could
// test guesses against hashes.
type masker struct {
	numbers map[string]int
	secrets secretTexts
}

// mask returns v with a placeholder for each part that is marked sensitive in the old or the new value. It also hides
// copies of those parts, because an element can move as it becomes sensitive.
func (k masker) mask(v digest.Value, m marks) digest.Value {
	switch {
	case v.IsNull():
		return v
	case m.hideWhole(v.Kind()), k.secrets.in(scalarText(v)), slices.ContainsFunc(v.Keys(), k.secrets.in):
		text := v.String()
		k.numbers[text] = cmp.Or(k.numbers[text], len(k.numbers)+1)
		return digest.StringOf(fmt.Sprintf("(sensitive value %d)", k.numbers[text]))
	case v.Kind() == digest.Array:
		return mapItems(v, func(i int, _ string) digest.Value { return k.mask(v.At(i), m.element(i)) })
	case v.Kind() == digest.Object:
		return mapItems(v, func(i int, key string) digest.Value { return k.mask(v.At(i), m.field(key)) })
	}
	return v
}

func (m marks) field(key string) marks { return marks{m.before.Get(key), m.after.Get(key)} }

func (m marks) element(i int) marks { return marks{m.before.At(i), m.after.At(i)} }

// hideWhole reports whether a value of the given kind must be hidden as a whole: it is marked sensitive, or has marks
// inside it that do not fit its shape.
func (m marks) hideWhole(kind digest.Kind) bool {
	whole := func(mark digest.Value) bool { return (mark.Len() == 0 || mark.Kind() != kind) && hides(mark) }
	return whole(m.before) || whole(m.after)
}

// secretTexts are the sensitive strings and numbers that are long enough to be recognised in other values.
type secretTexts []string

const minSecretText = 4

func (s secretTexts) in(text string) bool {
	return slices.ContainsFunc(s, func(secret string) bool { return strings.Contains(text, secret) })
}

func (s secretTexts) inside(v digest.Value) bool {
	return s.in(scalarText(v)) || slices.ContainsFunc(v.Keys(), s.in) || slices.ContainsFunc(items(v), s.inside)
}

func markedTexts(v, mark digest.Value) (all secretTexts) {
	if !hides(mark) {
		return nil
	}
	if text := scalarText(v); len(text) >= minSecretText {
		return secretTexts{text}
	}
	keys := v.Keys()
	for i, item := range items(v) {
		switch {
		case mark.Kind() != v.Kind():
			all = append(all, markedTexts(item, digest.BoolOf(true))...)
		case v.Kind() == digest.Array:
			all = append(all, markedTexts(item, mark.At(i))...)
		default:
			all = append(all, markedTexts(item, mark.Get(keys[i]))...)
		}
	}
	return all
}

// scalarText returns a string or a number as text, and "" for any other value.
func scalarText(v digest.Value) string {
	if text, ok := v.Text(); ok {
		return text
	}
	if text, ok := v.NumberText(); ok {
		return text
	}
	return ""
}
