package overlay

import "strings"

// WithoutCopies removes Suffix from a message to the user, so that it names the user's terraform_remote_state block and
// not chant's copy of it.
func WithoutCopies(text string) string { return strings.ReplaceAll(text, Suffix, "") }
