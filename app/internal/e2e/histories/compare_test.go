//go:build e2e || soak

package histories

import (
	"maps"
	"slices"
	"strings"
)

// difference returns what happened between two states.
func difference(before, after state) plan {
	done := plan{}
	for _, address := range slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after))) {
		c := change{before: before[address], after: after[address]}
		switch {
		case maps.Equal(c.before, c.after):
			continue
		case c.before == nil:
			c.action = "create"
		case c.after == nil:
			c.action = "delete"
		case c.before[".id"] != c.after[".id"]:
			c.action = "replace"
		default:
			c.action = "update"
		}
		done[address] = c
	}
	return done
}

// differing returns the paths at which two values differ.
func differing(a, b leaves) []string {
	paths := slices.Concat(slices.Collect(maps.Keys(a)), slices.Collect(maps.Keys(b)))
	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return a[path] == b[path] })
}

func within(path, parent string) bool { return strings.HasPrefix(path+".", parent+".") }

// promises reports whether a planned change allows a new value at a path.
func (c change) promises(path, value string) bool {
	for parent, unknown := range c.unknown {
		if unknown == "true" && within(path, parent) {
			return true
		}
	}
	return c.action != "" && c.after[path] == value
}

// mismatch names the first rule by which a resource's change is not the planned one.
// Attributes that kept their value are not compared, because fewer changes are fine.
func mismatch(done, planned change) rule {
	switch {
	case planned.action == "":
		return notPlanned
	case done.action != planned.action:
		return otherAction
	case done.before[".id"] != planned.before[".id"]:
		return otherObject
	}
	wrong := slices.DeleteFunc(differing(done.after, planned.after), func(path string) bool { return planned.promises(path, done.after[path]) })
	wrong = append(wrong, differing(done.before, planned.before)...)
	for _, changed := range differing(done.before, done.after) {
		attribute := "." + strings.Split(changed, ".")[1]
		if done.action != "delete" && slices.ContainsFunc(wrong, func(path string) bool { return within(path, attribute) }) {
			return otherValue
		}
	}
	return ""
}
