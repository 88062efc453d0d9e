// Package lists has set operations on ordered lists of names.
package lists

import (
	"slices"
)

// Without returns the items of names that are not in these.
func Without(names, these []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(n string) bool { return slices.Contains(these, n) })
}

// Among returns the items of names that are also in these.
func Among(names, these []string) []string { return Without(names, Without(names, these)) }

// Union appends the items of more that names lacks.
func Union(names, more []string) []string {
	for _, name := range more {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
