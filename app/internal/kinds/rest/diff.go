package rest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lists"
)

// Dialect is how an API returns the values that it was given.
type Dialect struct {
	// Fold ignores case in keys.
	Fold bool
	// Whole lists the objects in which a missing field has a meaning, by their paths without indexes.
	Whole []string
	// Same reports whether two values that differ mean the same. live may be absent.
	Same func(path string, want, live digest.Value) bool
	// Removes reports whether to remove a field that the object want, at path, omits or sets to
	// null. live is the field's value. If Removes is nil, all such fields stay.
	Removes func(path, key string, want, live digest.Value) bool
}

var (
	plainKey  = regexp.MustCompile(`^[\w-]+$`)
	subscript = regexp.MustCompile(`\[.*?\]`)
)

// Merge compares the fields that the object want sets with live. It returns live with only
// those changes, and lists them, so that a write changes nothing that the plan did not show.
func (d Dialect) Merge(want, live digest.Value) (digest.Value, []changeset.Attribute) {
	return d.mergeObject("", want, live)
}

func (d Dialect) merge(path string, want, live digest.Value) (digest.Value, []changeset.Attribute) {
	switch {
	case want.IsNull():
		return live, nil
	case !live.IsAbsent() && Scalar(want) == Scalar(live) || d.Same(path, want, live): // APIs return some numbers as strings
		if live.IsNull() {
			return want, nil
		}
		return live, nil
	case slices.Contains(d.Whole, subscript.ReplaceAllString(path, "")) && len(lists.Without(live.Keys(), want.Keys())) > 0:
	case want.Kind() == digest.Object && (want.Len() > 0 && live.IsNull() || live.Kind() == digest.Object):
		return d.mergeObject(path, want, live)
	case want.Len() > 0 && named(want) && (live.IsNull() || named(live)):
		return d.mergeNamed(path, want, live)
	case want.Kind() == digest.Array && live.Kind() == digest.Array && slices.EqualFunc(Items(want), Items(live), func(w, l digest.Value) bool {
		_, changes := d.merge(path, w, l)
		return len(changes) == 0
	}):
		return live, nil
	}
	return want, []changeset.Attribute{{Path: path, Before: live, After: want}}
}

func (d Dialect) mergeObject(path string, want, live digest.Value) (_ digest.Value, all []changeset.Attribute) {
	fields := Fields(live)
	for _, key := range want.Keys() {
		stored := d.keyIn(live, key)
		merged, changes := d.merge(fieldPath(path, key), want.Get(key), live.Get(stored))
		fields[stored], all = merged, append(all, changes...)
	}
	for _, key := range live.Keys() {
		if old := live.Get(key); d.Removes != nil && !old.IsNull() && Field(want, key).IsNull() && d.Removes(path, key, want, old) {
			delete(fields, key)
			all = append(all, changeset.Attribute{Path: fieldPath(path, key), Before: old})
		}
	}
	return digest.ObjectOf(fields), all
}

// keyIn returns a key as an object spells it.
func (d Dialect) keyIn(object digest.Value, key string) string {
	if i := slices.IndexFunc(object.Keys(), func(k string) bool { return d.Fold && strings.EqualFold(k, key) }); i >= 0 && object.Get(key).IsAbsent() {
		return object.Keys()[i]
	}
	return key
}

func fieldPath(path, key string) string {
	if !plainKey.MatchString(key) {
		return fmt.Sprintf("%s[%q]", path, key)
	}
	return strings.TrimPrefix(path+"."+key, ".")
}

func nameOf(item digest.Value) string { return Text(item.Get("name")) }

// named reports whether v is a list of objects with distinct names.
func named(v digest.Value) bool {
	seen := map[string]bool{"": true}
	return v.Kind() == digest.Array && !slices.ContainsFunc(Items(v), func(item digest.Value) bool {
		defer func() { seen[nameOf(item)] = true }()
		return seen[nameOf(item)] || Contains(item.Get("name"), Unknown)
	})
}

func (d Dialect) mergeNamed(path string, want, live digest.Value) (_ digest.Value, all []changeset.Attribute) {
	items, left := Items(want), map[string]digest.Value{}
	var before, after []digest.Value // the order of the items that both have
	for _, item := range Items(live) {
		left[nameOf(item)] = item
	}
	for i, item := range items {
		name := nameOf(item)
		merged, changes := d.merge(fmt.Sprintf("%s[%q]", path, name), item, left[name])
		if items[i], all = merged, append(all, changes...); !left[name].IsAbsent() {
			after = append(after, item.Get("name"))
		}
		delete(left, name)
	}
	for _, item := range Items(live) {
		if _, removed := left[nameOf(item)]; removed {
			all = append(all, changeset.Attribute{Path: fmt.Sprintf("%s[%q].name", path, nameOf(item)), Before: item.Get("name")})
		} else {
			before = append(before, item.Get("name"))
		}
	}
	if !slices.EqualFunc(before, after, digest.Equal) {
		all = append(all, changeset.Attribute{Path: path + "[*].name", Before: digest.ArrayOf(before...), After: digest.ArrayOf(after...)})
	}
	return digest.ArrayOf(items...), all
}
