package summary

import (
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

const (
	estatePlaceholder  = "<estate>"
	keyPlaceholder     = "<key>"
	addressPlaceholder = "<address>"
)

// normaliser replaces a unit's own names by a placeholder, so that units that differ only in
// their names compare equal.
type normaliser struct {
	tokens      []token // longest first
	placeholder string
	estate      string
}

type token struct {
	text   string
	length int // in UTF-16 code units
}

func newNormaliser(placeholder string, names ...string) normaliser {
	n := normaliser{placeholder: placeholder}
	for _, name := range names {
		length := 0
		for _, r := range name {
			length += utf16.RuneLen(r)
		}
		for _, text := range [...]string{name, strings.ReplaceAll(name, "-", "_"), strings.ReplaceAll(name, "_", "-")} {
			if t := (token{text, length}); text != "" && !slices.Contains(n.tokens, t) {
				n.tokens = append(n.tokens, t)
			}
		}
	}
	slices.SortStableFunc(n.tokens, func(a, b token) int { return b.length - a.length })
	return n
}

func (n normaliser) text(s string) string {
	if !slices.ContainsFunc(n.tokens, func(t token) bool { return strings.Contains(s, t.text) }) {
		return s
	}
	var b strings.Builder
	b.Grow(len(s) + len(n.placeholder))
	from := 0
	for i := 0; i < len(s); i++ {
		for _, t := range n.tokens {
			if s[i] == t.text[0] && t.isWordAt(s, i) {
				b.WriteString(s[from:i])
				b.WriteString(n.placeholder)
				from = i + len(t.text)
				i = from - 1
				break
			}
		}
	}
	b.WriteString(s[from:])
	return b.String()
}

// isWordAt reports whether the token at s[i] is a whole word. A short token must touch a dash or an underscore, so that
// the key 1 does not match in 10.0.1.0.
func (t token) isWordAt(s string, i int) bool {
	if !strings.HasPrefix(s[i:], t.text) {
		return false
	}
	var before, after byte
	if i > 0 {
		before = s[i-1]
	}
	if end := i + len(t.text); end < len(s) {
		after = s[end]
	}
	joined := before == '-' || before == '_' || after == '-' || after == '_'
	return !alphanumeric(before) && !alphanumeric(after) && (t.length >= 3 || joined)
}

func alphanumeric(c byte) bool {
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
}

// address removes instance keys, and normalises the names of modules and of the resource.
func (n normaliser) address(address string) string {
	bare, _ := splitKeys(address)
	if n.text(bare) == bare {
		return bare
	}
	segments := strings.Split(bare, ".")
	last := len(segments) - 1
	for i := 0; i+1 < last && segments[i] == "module"; i += 2 {
		segments[i+1] = n.text(segments[i+1])
	}
	segments[last] = n.text(segments[last])
	return strings.Join(segments, ".")
}

// appendAttribute writes an attribute of the resource at address as canonical JSON.
func (n normaliser) appendAttribute(buf []byte, a *changeset.Attribute, address string) []byte {
	buf = append(buf, '{')
	switch {
	case a.Sensitive:
	case a.Unknown:
		buf = append(buf, `"after":"<known after apply>",`...)
	case !a.After.IsNull():
		buf = append(n.appendValue(append(buf, `"after":`...), a.After, address), ',')
	}
	if !a.Sensitive && !a.Before.IsNull() {
		buf = append(n.appendValue(append(buf, `"before":`...), a.Before, address), ',')
	}
	if a.ForcesReplacement {
		buf = append(buf, `"forcesReplacement":true,`...)
	}
	if a.Sensitive {
		buf = append(buf, `"sensitive":true,`...)
	}
	return closeWith(buf, '}')
}

func closeWith(buf []byte, bracket byte) []byte {
	if buf[len(buf)-1] == ',' {
		buf = buf[:len(buf)-1]
	}
	return append(buf, bracket)
}

func (n normaliser) appendValue(buf []byte, v digest.Value, address string) []byte {
	switch v.Kind() {
	case digest.String:
		s, _ := v.Text()
		return appendString(buf, n.text(s))
	case digest.Array:
		buf = append(buf, '[')
		for i := range v.Len() {
			buf = append(n.appendValue(buf, v.At(i), address), ',')
		}
		return closeWith(buf, ']')
	case digest.Object:
		buf = append(buf, '{')
		for i, key := range v.Keys() {
			buf = append(appendString(buf, key), ':')
			if placeholder := n.ownMarker(v, key, address); placeholder != "" {
				buf = append(appendString(buf, placeholder), ',')
			} else {
				buf = append(n.appendValue(buf, v.At(i), address), ',')
			}
		}
		return closeWith(buf, '}')
	}
	text, err := digest.Canonical(v)
	if err != nil || digest.IsInexact(v) { // rounding would put different numbers in one group
		return append(buf, v.String()...)
	}
	return append(buf, text...)
}

// ownMarker returns the placeholder for a tag in which the tool choudoufu names the resource or its deployment, and ""
// for any other key. A long address continues in numbered tags.
func (n normaliser) ownMarker(tags digest.Value, key, address string) string {
	tag := func(key string) string { s, _ := tags.Get(key).Text(); return s }
	written := ""
	switch key {
	case "tofu-estate":
		if n.estate != "" && tag(key) == n.estate {
			return estatePlaceholder
		}
	case "choudoufu.intentius.io/tofu-address":
		written = tag(key)
	case "tofu-address", "tofu-address-2", "tofu-address-3", "tofu-address-4":
		for _, suffix := range []string{"", "-2", "-3", "-4"} {
			part := tag("tofu-address" + suffix)
			if part == "" {
				break
			}
			written += part
		}
	}
	if written != "" && written == marker(address) {
		return addressPlaceholder
	}
	return ""
}

func (n normaliser) effectKey(s changeset.SideEffect) string {
	orNull := func(s string) string {
		if s == "" {
			return "null"
		}
		return string(appendString(nil, s))
	}
	return `{"event":` + orNull(s.Event) + `,"trigger":` + orNull(n.address(s.Trigger)) + `,"type":` + string(appendString(nil, s.Type)) + "}"
}

// appendString writes canonical JSON. Most strings need no escape and no allocation.
func appendString(buf []byte, s string) []byte {
	for i := range len(s) {
		if s[i] < ' ' || s[i] == '"' || s[i] == '\\' {
			return append(buf, digest.StringOf(s).String()...)
		}
	}
	return append(append(append(buf, '"'), s...), '"')
}
