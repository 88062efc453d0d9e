package overlay

import "strings"

// WithoutCopies names a block in place of its copy.
func WithoutCopies(text string) string { return strings.ReplaceAll(text, Suffix, "") }
