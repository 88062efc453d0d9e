package terraform

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

var identifying = regexp.MustCompile(`(?i)^(sid|kind|type|effect|(not_?|rule_?)?(action|principal|resource)s?|conditions?|verbs|api_?groups|roles?|members?|` +
	`identifiers?|direction|access|priority|hosts?|path|image|bucket|family|scope|allow|deny|from|to|pod_?selector|(from|to)port)$|` +
	`(name|namespace|(^|_)ports?|(?-i:Ports?)|protocol|cidr(_?blocks?|_?ip(v[46])?)?|ranges?|prefix(es)?|security_?group(s|_?id))$`)

// Identifies reports whether a field of this name says what an object is, or whom and what it allows.
func Identifies(name string) bool { return identifying.MatchString(name) }

// lostWith matches the further attributes that are shown for an object that is destroyed.
var lostWith = regexp.MustCompile(`^(arn|description|tags|labels|ingress|egress|rules?)$|policy(_arn)?$`)

// nestedNames are where some providers have an object's name. A block is a list of one element.
var nestedNames = [][]string{
	{"tags", "Name"}, {"metadata", "name"}, {"metadata", "namespace"},
	{"manifest", "kind"}, {"manifest", "metadata", "name"}, {"manifest", "metadata", "namespace"},
}

// identity returns [Resource.Identity] and [Resource.Omitted]. It selects strings by their names,
// because a state can have unmarked secrets that no note has ever shown.
func identity(action changeset.Action, change digest.Value) (values map[string]digest.Value, omitted int) {
	before, after, m := change.Get("before"), change.Get("after"), marksOf(change)
	secrets := slices.Concat(markedTexts(before, m.before), markedTexts(after, m.after))
	values = map[string]digest.Value{}
	add := func(path ...string) bool {
		v := valueAt(before, path)
		if isBlank(v) || m.hide(path[0]) || secrets.inside(v) || !after.IsNull() && !v.Equal(valueAt(after, path)) {
			return false
		}
		values[strings.Join(path, ".")] = v
		return true
	}
	destroyed := action == changeset.Delete
	for i, key := range before.Keys() {
		v := before.At(i)
		wanted := Identifies(key) || key == "id" && hasOwnID(change) || destroyed && (lostWith.MatchString(key) || v.Kind() == digest.Bool || v.Kind() == digest.Number)
		shown := wanted && add(key)
		if destroyed && !shown && !isBlank(v) {
			omitted++
		}
	}
	for _, path := range nestedNames {
		if values[path[0]].IsAbsent() {
			add(path...)
		}
	}
	return values, omitted
}

// hasOwnID reports whether an object's ID may be shown. It may not if it repeats another attribute, which could be
// secret. An import has its ID in its Cause.
func hasOwnID(change digest.Value) bool {
	before := change.Get("before")
	return change.Get("importing").IsNull() && !sharesText(replaced(before, "id", digest.Value{}), textOf(before, "id"))
}

func valueAt(v digest.Value, path []string) digest.Value {
	for _, key := range path {
		if v.Kind() == digest.Array {
			v = v.At(0)
		}
		v = v.Get(key)
	}
	return v
}

func isBlank(v digest.Value) bool {
	return v.Len() == 0 && v.Kind() != digest.Bool && scalarText(v) == ""
}
