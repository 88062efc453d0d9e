// Package lists has set operations on ordered lists of names.
package lists

import (
	"slices"
)

func Without(names, these []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(n string) bool { return slices.Contains(these, n) })
}

// Union adds to names those of more that are not among them.
func Union(names, more []string) []string {
	for _, name := range more {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
