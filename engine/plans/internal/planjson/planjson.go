// Package planjson reads the JSON of plans for the adapters, and names the place of what is wrong.
package planjson

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Object is an object in a plan. All objects of one plan share its first error.
type Object struct {
	digest.Value

	at  string
	err *error
}

// Read starts reading v. at is its path, empty for the whole plan.
func Read(v digest.Value, at string) Object {
	return Object{err: new(error)}.object(v, at)
}

func (o Object) object(v digest.Value, at string) Object {
	o.Value, o.at = v, at
	if v.Kind() != digest.Object {
		o.Failf("", "is of type %s, want an object", v.Kind())
	}
	return o
}

// Err returns the first error.
func (o Object) Err() error { return *o.err }

// Path locates a field, or the object if key is empty.
func (o Object) Path(key string) string {
	if o.at == "" && key == "" {
		return "the plan"
	}
	return strings.Trim(o.at+"."+key, ".")
}

// Failf records an error about a field, unless the plan already has one.
func (o Object) Failf(key, format string, args ...any) {
	if *o.err == nil {
		*o.err = fmt.Errorf("%s %s", o.Path(key), fmt.Sprintf(format, args...))
	}
}

// Optional returns a string, or "" if it is absent or null.
func (o Object) Optional(key string) string {
	v := o.Get(key)
	s, ok := v.Text()
	if !ok && !v.IsNull() {
		o.Failf(key, "is of type %s, want a string", v.Kind())
	}
	return s
}

// Required returns a string that is not empty.
func (o Object) Required(key string) string {
	s := o.Optional(key)
	if s == "" {
		o.Failf(key, "is missing or empty")
	}
	return s
}

// OneOf returns a required string that is one of words.
func (o Object) OneOf(key string, words ...string) string {
	s := o.Required(key)
	if !slices.Contains(words, s) {
		o.Failf(key, "is %.100q, want one of %s", s, strings.Join(words, ", "))
	}
	return s
}

// Flag returns a boolean, or false if it is absent or null.
func (o Object) Flag(key string) bool {
	v := o.Get(key)
	b, ok := v.Bool()
	if !ok && !v.IsNull() {
		o.Failf(key, "is of type %s, want a boolean", v.Kind())
	}
	return b
}

// List returns the items of a list, which may be absent or null.
func (o Object) List(key string) []digest.Value {
	v := o.Get(key)
	if v.Kind() != digest.Array && !v.IsNull() {
		o.Failf(key, "is of type %s, want a list", v.Kind())
		return nil
	}
	items := make([]digest.Value, v.Len())
	for i := range items {
		items[i] = v.At(i)
	}
	return items
}

// Objects is List for a list of objects.
func (o Object) Objects(key string) []Object {
	var objects []Object
	for i, item := range o.List(key) {
		objects = append(objects, o.object(item, o.Path(key)+"["+strconv.Itoa(i)+"]"))
	}
	return objects
}

// Expect records an error if a field by which the format is recognised is missing. Without that check, another tool's JSON
// would be read as a plan without changes.
func (o Object) Expect(key, format string) {
	if o.Get(key).IsNull() {
		o.Failf(key, "is missing, so this is not %s", format)
	}
}
