// Package computed finds the values of an object that only its provider sets, and that do not identify it.
//
// A mask has true for each such attribute. For a block or a nested attribute that contains some, it has an object
// whose only key is the nesting mode: {"size": true, "metadata": {"list": {"generation": true}}}.
package computed

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

var (
	wordStart = regexp.MustCompile(`([a-z0-9])([A-Z])`)
	// identifying matches the computed attributes that still identify an object. Many IDs are names, so only a second ID or
	// the creation time tells a restored object from the original.
	identifying = regexp.MustCompile(`(^|_)(id|arn|[gu]?uid|self_link(_\w+)?)$|(^|_)(created?|creation)(_|$)`)
)

func identifies(name string) bool {
	return identifying.MatchString(strings.ToLower(wordStart.ReplaceAllString(name, "${1}_$2")))
}

// MaskOf returns a mask of the named top-level attributes, except those that identify their object.
func MaskOf(names []string) digest.Value {
	mask := map[string]digest.Value{}
	for _, name := range names {
		if !identifies(name) {
			mask[name] = digest.BoolOf(true)
		}
	}
	return objectOrAbsent(mask)
}

// Mask returns the mask of the computed values in a block of `providers schema -json`, or an absent value if it has none.
func Mask(block digest.Value) digest.Value {
	mask := map[string]digest.Value{}
	nest := func(name string, nested, inside digest.Value) {
		if below := Mask(inside); !below.IsAbsent() {
			mode, _ := nested.Get("nesting_mode").Text()
			mask[name] = digest.ObjectOf(map[string]digest.Value{mode: below})
		}
	}
	attributes := block.Get("attributes")
	for i, name := range attributes.Keys() {
		switch a := attributes.At(i); {
		case identifies(name):
		case isTrue(a.Get("computed")) && !isTrue(a.Get("optional")):
			mask[name] = digest.BoolOf(true)
		default:
			nest(name, a.Get("nested_type"), a.Get("nested_type"))
		}
	}
	blocks := block.Get("block_types")
	for i, name := range blocks.Keys() {
		nest(name, blocks.At(i), blocks.At(i).Get("block"))
	}
	return objectOrAbsent(mask)
}

// Without returns an object without the values in a mask.
func Without(object, mask digest.Value) digest.Value {
	if object.Kind() != digest.Object {
		return object
	}
	fields := map[string]digest.Value{}
	for i, name := range object.Keys() {
		if rest := AttributeWithout(object.At(i), mask.Get(name)); !rest.IsAbsent() {
			fields[name] = rest
		}
	}
	return digest.ObjectOf(fields)
}

// AttributeWithout returns an attribute's value without its computed parts. entry is that attribute's entry in the mask.
func AttributeWithout(v, entry digest.Value) digest.Value {
	if isTrue(entry) {
		return identity(v)
	}
	if entry.Kind() != digest.Object || entry.Len() != 1 {
		return v
	}
	mode := entry.Keys()[0]
	mask := entry.At(0)
	switch {
	case mode == "single" || mode == "group":
		return Without(v, mask)
	case mode == "map" && v.Kind() == digest.Object:
		fields := map[string]digest.Value{}
		for i, key := range v.Keys() {
			fields[key] = Without(v.At(i), mask)
		}
		return digest.ObjectOf(fields)
	case v.Kind() != digest.Array:
		return v
	}
	items := make([]digest.Value, v.Len())
	for i := range items {
		items[i] = Without(v.At(i), mask)
	}
	if mode == "set" { // its order depends on the values that are left out
		return sorted(items)
	}
	return digest.ArrayOf(items...)
}

// identity returns the identifying parts of a computed value, or an absent value.
func identity(v digest.Value) digest.Value {
	if v.Kind() == digest.Array {
		var items []digest.Value
		for i := range v.Len() {
			if item := identity(v.At(i)); !item.IsAbsent() {
				items = append(items, item)
			}
		}
		if len(items) == 0 {
			return digest.Value{}
		}
		return sorted(items)
	}
	fields := map[string]digest.Value{}
	for i, name := range v.Keys() {
		part := v.At(i)
		if !identifies(name) {
			part = identity(part)
		}
		if !part.IsNull() {
			fields[name] = part
		}
	}
	return objectOrAbsent(fields)
}

func sorted(items []digest.Value) digest.Value {
	slices.SortFunc(items, func(a, b digest.Value) int { return strings.Compare(a.String(), b.String()) })
	return digest.ArrayOf(items...)
}

func objectOrAbsent(fields map[string]digest.Value) digest.Value {
	if len(fields) == 0 {
		return digest.Value{}
	}
	return digest.ObjectOf(fields)
}

func isTrue(v digest.Value) bool {
	is, _ := v.Bool()
	return is
}
