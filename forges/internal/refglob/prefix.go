package refglob

import "strings"

// MayMatchUnder reports whether a rule's pattern could match a name with the prefix. If in doubt, it does.
func MayMatchUnder(pattern, prefix string) bool {
	if at := strings.IndexAny(pattern, `*?[{\`); at >= 0 && strings.HasPrefix(prefix, pattern[:at]) {
		return true
	}
	return strings.HasPrefix(pattern, prefix) || strings.HasPrefix(pattern, "/") // "/" starts a regular expression
}
