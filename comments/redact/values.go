package redact

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

var (
	labelKey = regexp.MustCompile(`(?i)^(option|parameter|header)?_?(name|key)$`)
	valueKey = regexp.MustCompile(`(?i)^(option|parameter|header|secure)?_?values?$`)
	// harmless is an empty value, a switch, or a reference to a secret.
	harmless = regexp.MustCompile(`(?i)^(|true|false|on|off|yes|no|0|1|(en|dis)abled|arn:.*|projects/.*|\$\(\w+\)|\$\{\w+\}|\{\{resolve:.*|@Microsoft\.KeyVault\(.*)$`)
	flagName = regexp.MustCompile(`^--?[A-Za-z][\w.-]*$`)
)

// Value hides the secrets that Text cannot see, because their names are beside them: in name and
// value pairs, and after a flag in a list of arguments. It also looks into strings that hold JSON.
func Value(v digest.Value) digest.Value { return Replace(v, func(string) string { return Mark }) }

// Secrets returns the texts that Value hides.
func Secrets(values ...digest.Value) (found []string) {
	for _, v := range values {
		Replace(v, func(text string) string { found = append(found, text); return text })
	}
	return found
}

// Replace is Value with a replacement for each secret.
func Replace(v digest.Value, with func(secret string) string) digest.Value {
	v, _ = replacer(with).value(v, false)
	return v
}

type replacer func(secret string) string

// value returns v with its secrets replaced, and copies only the parts that change. named reports that a name beside v
// marks it as secret.
func (r replacer) value(v digest.Value, named bool) (_ digest.Value, changed bool) {
	if text, isText := v.Text(); isText {
		if hidden := r.text(text, named); hidden != text {
			return digest.StringOf(hidden), true
		}
		return v, false
	}
	keys, items := v.Keys(), make([]digest.Value, v.Len())
	for i := range items {
		secret := named || i > 0 && followsSecretFlag(textOf(v.At(i-1)), textOf(v.At(i)))
		if v.Kind() == digest.Object {
			secret = valueKey.MatchString(keys[i]) && slices.ContainsFunc(keys, func(key string) bool {
				return labelKey.MatchString(key) && SecretName(textOf(v.Get(key)))
			})
		}
		item, hidden := r.value(v.At(i), secret)
		items[i], changed = item, changed || hidden
	}
	if !changed {
		return v, false
	} else if v.Kind() == digest.Array {
		return digest.ArrayOf(items...), true
	}
	fields := map[string]digest.Value{}
	for i, key := range keys {
		fields[key] = items[i]
	}
	return digest.ObjectOf(fields), true
}

func (r replacer) text(text string, named bool) string {
	flag, value, assigns := strings.Cut(text, "=")
	switch trimmed := strings.TrimSpace(text); {
	case named && text != Mark && !harmless.MatchString(text):
		return r(text)
	case assigns && followsSecretFlag(flag, ""):
		return flag + "=" + r.text(value, true)
	case strings.HasPrefix(trimmed, "{") || strings.HasPrefix(trimmed, "["):
		inner, _ := digest.Decode([]byte(trimmed)) // absent if it is not JSON
		if hidden, changed := r.value(inner, false); changed {
			return hidden.String()
		}
	}
	return text
}

func followsSecretFlag(flag, next string) bool {
	return flagName.MatchString(flag) && SecretName(flag) && !strings.HasPrefix(next, "-")
}

func textOf(v digest.Value) string {
	text, _ := v.Text()
	return text
}

// Leaf reports whether v, the value at path in a flattened object, shows a secret. secrets is the result of Secrets for
// the whole object.
func Leaf(path string, v digest.Value, secrets []string) bool {
	text := textOf(v) + textOf(v.At(0))
	return len(Secrets(v)) > 0 || valueKey.MatchString(path[strings.LastIndex(path, ".")+1:]) && slices.Contains(secrets, text)
}
