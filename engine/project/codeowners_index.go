package project

import (
	"slices"
	"strings"
)

// indexEntries indexes each entry by the rarest path segment that a matching path must contain, in lower case, or by ""
// if there is none.
func indexEntries(entries []ownersEntry) map[string][]int {
	uses := map[string]int{}
	for _, e := range entries {
		for _, name := range e.fixedNames() {
			uses[strings.ToLower(name)]++
		}
	}
	index := map[string][]int{}
	for i, e := range entries {
		rarest := ""
		if names := e.fixedNames(); len(names) > 0 {
			rarest = slices.MinFunc(names, func(a, b string) int { return uses[strings.ToLower(a)] - uses[strings.ToLower(b)] })
			rarest = strings.ToLower(rarest)
		}
		index[rarest] = append(index[rarest], i)
	}
	return index
}

// fixedNames returns path segments that every match of an entry has.
func (e ownersEntry) fixedNames() []string {
	pattern := e.pattern
	if e.expression != nil {
		if e.negated || strings.Contains(pattern, "|") {
			return nil
		}
		pattern = fixedDir(strings.TrimPrefix(pattern, "^"))
	}
	return fixedSegments(pattern)
}

// fixedDir returns the directories that a regular expression without alternatives starts with.
func fixedDir(expression string) string {
	if end := strings.IndexAny(expression, `\.+*?()[]{}^$`); end >= 0 {
		if expression[end] != '.' && expression[end] != '[' { // the character before it may be optional
			end = max(end-1, 0)
		}
		expression = expression[:end]
	}
	return expression[:strings.LastIndex(expression, "/")+1]
}

// candidates returns the indexes of the entries that may match a file, in order.
func (c *CodeOwners) candidates(file string) []int {
	found := slices.Clone(c.index[""])
	for name := range strings.SplitSeq(strings.ToLower(file), "/") {
		found = append(found, c.index[name]...)
	}
	slices.Sort(found)
	return slices.Compact(found)
}
