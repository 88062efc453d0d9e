// Package selectors finds the server's settings that select nothing.
//
// A field of the settings is checked once it has the tag "selects", with one of these values:
//
//	repositories  names or patterns
//	envs          names or globs of environments, in the repositories of the same struct
//	roots         names or globs of roots, in the environments of the same struct
//	directories   absolute paths on the server
//
// Add ",first" to envs or roots if only the first entry of the list that matches counts.
package selectors

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// The values of the tag.
const (
	Repositories = "repositories"
	Envs         = "envs"
	Roots        = "roots"
	Directories  = "directories"
)

// Item is one name, pattern or path, as it is written.
type Item struct {
	// Key is that of its setting, such as repositories[0] or pools[1].envs.
	Key  string
	Text string
}

// Entry has the selecting fields of one element of a list of settings, such as pools[1]. For a setting that is not such a
// list, it has one item.
type Entry struct {
	// List is the key of the list that the entry belongs to, such as pools, or "" if it belongs to none.
	List string
	// Items and First are keyed by the value of the "selects" tag.
	Items map[string][]Item
	First map[string]bool
}

// Entries reads the tagged fields of a struct, in the order of the file.
func Entries[T any](settings *T) []Entry { return entriesIn(reflect.ValueOf(settings).Elem(), "", "") }

// Items returns the items of the entries whose "selects" tag has the value kind.
func Items(entries []Entry, kind string) (items []Item) {
	for _, e := range entries {
		items = append(items, e.Items[kind]...)
	}
	return items
}

// entriesIn returns the entries of a struct. If the struct is an element of a list, list is that list's key.
func entriesIn(v reflect.Value, prefix, list string) (entries []Entry) {
	own := Entry{List: list, Items: map[string][]Item{}, First: map[string]bool{}}
	for field, value := range v.Fields() {
		key := prefix + field.Tag.Get("yaml")
		kind, option, _ := strings.Cut(field.Tag.Get("selects"), ",")
		switch {
		case key == prefix:
		case kind != "" && prefix == "":
			for _, item := range itemsIn(value, key, true) {
				entries = append(entries, Entry{Items: map[string][]Item{kind: {item}}})
			}
		case kind != "":
			own.Items[kind] = append(own.Items[kind], itemsIn(value, key, false)...)
			own.First[kind] = option == "first"
		case value.Kind() == reflect.Struct:
			entries = append(entries, entriesIn(value, key+".", "")...)
		case value.Kind() == reflect.Slice && field.Type.Elem().Kind() == reflect.Struct:
			for i := range value.Len() {
				entries = append(entries, entriesIn(value.Index(i), fmt.Sprintf("%s[%d].", key, i), key)...)
			}
		}
	}
	if len(own.Items) > 0 {
		return slices.Insert(entries, 0, own)
	}
	return entries
}

// itemsIn reads a text or a list of texts.
func itemsIn(v reflect.Value, key string, numbered bool) (items []Item) {
	if v.Kind() == reflect.String {
		if v.String() == "" {
			return nil
		}
		return []Item{{key, v.String()}}
	}
	for i := range v.Len() {
		item := Item{key, v.Index(i).String()}
		if numbered {
			item.Key = fmt.Sprintf("%s[%d]", key, i)
		}
		items = append(items, item)
	}
	return items
}
