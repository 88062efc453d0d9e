package terraform

import (
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// undone returns the attributes in which a change removes something that was added outside
// Terraform, or restores something that was removed. drift is the change that the refresh found.
func undone(drift, change digest.Value, written []changeset.Attribute) (paths []string) {
	if drift.Get("after").IsNull() {
		return nil
	}
	for _, a := range written {
		if onlyRegrouped(drift, a.Path) {
			continue
		}
		outside, planned, unknown := leafCounts{}, leafCounts{}, leafCounts{}
		outside.addChange(drift, a.Path)
		planned.addChange(change, a.Path)
		unknown.add("", change.Get("after_unknown").Get(a.Path), 1)
		for l, n := range outside {
			if n < 0 && planned[l] > 0 || n > 0 && planned[l] < 0 && !unknown.above(l.path) {
				paths = append(paths, a.Path)
				break
			}
		}
	}
	return paths
}

// onlyRegrouped reports whether a refresh changed an object's own tags or labels, but not their combined set. That
// happens after an edit of the provider's default tags, when an old default is taken for one of the object's own.
func onlyRegrouped(drift digest.Value, attribute string) bool {
	whole := map[string]string{"tags": "tags_all", "labels": "effective_labels", "terraform_labels": "effective_labels"}[attribute]
	before := drift.Get("before").Get(whole)
	return !before.IsNull() && digest.Equal(before, drift.Get("after").Get(whole))
}

// leafValue is one scalar inside an attribute. Its path has no indexes, because the elements of a set move.
type leafValue struct{ path, value string }

// leafCounts is positive for the leaves that a change adds, and negative for those that it removes.
type leafCounts map[leafValue]int

func (c leafCounts) addChange(change digest.Value, key string) {
	c.add("", change.Get("before").Get(key), -1)
	c.add("", change.Get("after").Get(key), 1)
}

// add adds n to the count of each leaf of v. It ignores what providers change by themselves in a refresh: null becoming
// a zero value, and reformatted JSON.
func (c leafCounts) add(path string, v digest.Value, n int) {
	if text, ok := v.Text(); ok {
		if inner, err := digest.Decode([]byte(text)); err == nil {
			v = inner
		}
	}
	switch {
	case v.Kind() == digest.Object:
		for i, key := range v.Keys() {
			c.add(path+strconv.Quote(key), v.At(i), n)
		}
	case v.Kind() == digest.Array:
		for _, item := range items(v) {
			c.add(path, item, n)
		}
	case !isBlank(v) && v.String() != "false" && v.String() != "0":
		c[leafValue{path, v.String()}] += n
	}
}

// above reports whether c has a leaf at the path, or at one of the path's parents.
func (c leafCounts) above(path string) bool {
	for l := range c {
		if strings.HasPrefix(path, l.path) {
			return true
		}
	}
	return false
}
