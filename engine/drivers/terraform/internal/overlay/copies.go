package overlay

import "strings"

// WithoutCopies replaces the name of a block's copy with that of the block, for a message to the user.
func WithoutCopies(text string) string { return strings.ReplaceAll(text, Suffix, "") }
