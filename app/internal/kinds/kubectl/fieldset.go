package kubectl

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// fieldSet is the union of some trees in the format of managedFields. A key is "f:" and a field's
// name, "k:" and the key fields of a list item, "v:" and a list item, or "." for the parent itself.
type fieldSet []digest.Value

func fieldsOwnedBy(entries ...digest.Value) (set fieldSet) {
	for _, entry := range entries {
		set = append(set, entry.Get("fieldsV1"))
	}
	return set
}

// at returns what the set has at a path. It is empty if the set has nothing there.
func (s fieldSet) at(path ...string) (below fieldSet) {
	for _, tree := range s {
		for _, key := range path {
			tree = tree.Get(key)
		}
		if !tree.IsAbsent() {
			below = append(below, tree)
		}
	}
	return below
}

func (s fieldSet) contains(path []string) bool { return len(s.at(path...)) > 0 }

func (s fieldSet) keys() (keys []string) {
	for _, tree := range s {
		keys = append(keys, tree.Keys()...)
	}
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return key == "." })
}

// paths returns the path of each leaf.
func (s fieldSet) paths() (all [][]string) {
	for _, key := range s.keys() {
		below := s.at(key).paths()
		if len(below) == 0 {
			all = append(all, []string{key})
		}
		for _, path := range below {
			all = append(all, append([]string{key}, path...))
		}
	}
	return all
}

// itemKey returns the set's key for a list item, and the fields that identify the item.
func (s fieldSet) itemKey(item digest.Value) (string, digest.Value) {
	for _, key := range s.keys() {
		form, encoded, _ := strings.Cut(key, ":")
		id, _ := digest.Decode([]byte(encoded)) // absent for a field's name
		names, matches := fields{}, form == "k" || form == "v" && id.Equal(item)
		for _, name := range id.Keys() {
			names["f:"+name], matches = digest.ObjectOf(nil), matches && id.Get(name).Equal(item.Get(name))
		}
		if matches {
			return key, digest.ObjectOf(names)
		}
	}
	return "", digest.Value{}
}

// removeFrom returns v without the set's fields, apart from those in keep.
func (s fieldSet) removeFrom(v digest.Value, keep fieldSet) digest.Value {
	switch {
	case len(s) == 0:
	case len(keep) == 0:
		return digest.Value{}
	case v.Kind() == digest.Object:
		left := fields{}
		for _, name := range v.Keys() {
			left[name] = s.at("f:"+name).removeFrom(v.Get(name), keep.at("f:"+name))
		}
		return digest.ObjectOf(left)
	case v.Kind() == digest.Array:
		var left []digest.Value
		for _, item := range items(v) {
			if key, id := s.itemKey(item); key == "" || len(keep.at(key)) > 0 {
				left = append(left, s.at(key).removeFrom(item, append(keep.at(key), id)))
			}
		}
		return digest.ArrayOf(left...)
	}
	return v
}
