package changes

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/digest"
)

// Redacts reports whether Attribute hides any part of a value that is not marked sensitive.
func Redacts(name string, v digest.Value) bool {
	return redact.SecretName(name) || slices.ContainsFunc(readable(v), func(line string) bool { return strings.Contains(line, redact.Mark) })
}
