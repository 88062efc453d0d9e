package changes

import (
	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/digest"
)

// Redacts reports whether Attribute hides any part of a value that is not marked sensitive.
func Redacts(name string, v digest.Value) bool {
	return redact.SecretName(name) || parse(v, digest.Value{}).redacted()
}
