package changes

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// Redacts reports whether Attribute hides any part of a value that is not marked sensitive.
func Redacts(name string, v digest.Value) bool {
	return hiddenByName(name, v) || parse(v, digest.Value{}).redacted()
}

// hides reports whether a member of an object is under a secret name: its
// own, or the one that a list of name and value pairs gives beside it. A name that
// is unknown or sensitive may be secret.
func hides(object, unknown digest.Value, key string) bool {
	if object.Get(key).IsNull() || terraform.IsPlaceholder(object.Get(key)) {
		return false
	}
	if hiddenByName(key, object.Get(key)) {
		return true
	}
	if key != "value" && key != "Value" {
		return false
	}
	for _, label := range []string{"name", "Name", "key", "Key"} {
		if name, ok := object.Get(label).Text(); ok && redact.SecretName(name) || isTrue(unknown.Get(label)) || terraform.IsPlaceholder(object.Get(label)) {
			return true
		}
	}
	return false
}

// hiddenByName reports whether a value must be hidden because its name suggests a secret. A switch such as http_tokens is
// not hidden, nor is the list of references to secrets that a container reads.
func hiddenByName(name string, v digest.Value) bool {
	if !redact.SecretName(name) || isSwitch(v) || strings.HasPrefix(name, redact.ActionsClaim) {
		return false
	}
	for i := range v.Len() {
		if !isReference(v.At(i)) {
			return true
		}
	}
	return v.Kind() != digest.Array
}

var (
	switchValue  = regexp.MustCompile(`^(true|false|\[\]|\{\}|"(|required|optional|enabled|disabled)")$`)
	referenceKey = regexp.MustCompile(`(?i)^((secret_?)?name|value_?from|default_?mode)$`)
)

func isSwitch(v digest.Value) bool {
	return v.IsNull() || v.Len() == 0 && switchValue.MatchString(v.String())
}

func isReference(v digest.Value) bool {
	return v.Kind() == digest.Object && !slices.ContainsFunc(v.Keys(), func(key string) bool { return !referenceKey.MatchString(key) && !isSwitch(v.Get(key)) })
}
