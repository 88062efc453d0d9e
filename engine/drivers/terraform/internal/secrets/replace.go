package secrets

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// replacer replaces the copies of secrets in the values of one attribute with placeholders.
type replacer struct {
	hider *hider
	at    attribute
	names *placeholders
	// old is set while it reads the value before the change.
	old               bool
	changed, collided bool
}

// marks are Terraform's sensitivity marks of a value before and after a change.
type marks [2]digest.Value

// value returns v with its copies of secrets replaced, and shares the unchanged parts with v. It skips the parts that are
// marked sensitive, which are never shown.
func (r *replacer) value(v digest.Value, m marks) digest.Value {
	if isTrue(m[0]) || isTrue(m[1]) {
		return v
	}
	if text, isText := v.Text(); isText {
		if hidden := r.text(text); hidden != text {
			return digest.StringOf(hidden)
		}
		return v
	}
	if v.Kind() != digest.Object {
		i := -1
		return mapItems(v, func(item digest.Value) digest.Value {
			i++
			return r.value(item, marks{m[0].At(i), m[1].At(i)})
		})
	}
	fields := make(map[string]digest.Value, v.Len())
	same := true
	for i, key := range v.Keys() {
		hidden := r.key(key)
		fields[hidden] = r.value(v.At(i), marks{m[0].Get(key), m[1].Get(key)})
		same = same && hidden == key && fields[hidden] == v.At(i)
	}
	if same {
		return v
	}
	r.collided = r.collided || len(fields) < v.Len()
	return digest.ObjectOf(fields)
}

// attributeName matches a key that may be the name of a nested attribute. If the secret is "password",
// hiding that name would reveal it, and would also stop the redaction of the value under it.
var attributeName = regexp.MustCompile(`^[a-z_]+$`)

func (r *replacer) key(key string) string {
	if !isLong(key) || attributeName.MatchString(key) {
		return key
	}
	return r.text(key)
}

func (r *replacer) text(text string) string {
	if r.hider.short[Secret{Address: r.at.address, Text: text}] {
		return r.placeholder(text)
	}
	matches, _ := r.hider.finder.Find(text)
	if len(matches) == 0 {
		return text
	}
	var b strings.Builder
	done := 0
	for _, m := range matches {
		b.WriteString(text[done:m.From])
		b.WriteString(r.placeholder(text[m.From:m.To]))
		done = m.To
	}
	return b.String() + text[done:]
}

func (r *replacer) placeholder(secret string) string {
	r.changed = true
	r.hider.changed = true
	if r.names == nil {
		r.names = r.hider.attributes[r.at]
	}
	if r.names == nil {
		r.names = &placeholders{of: map[string]string{}}
	}
	if r.at.address != "" {
		r.hider.attributes[r.at] = r.names
	}
	return r.names.name(secret, r.old)
}

var onlyPlaceholder = regexp.MustCompile(`^\((old )?sensitive( \d+)?\)$`)

// placeholders names the secrets of one attribute. Different secrets get different names, so a change from one
// to another still shows. The new value's names do not depend on the old value, so plans stay comparable.
// A hash would let a reader guess the secret.
type placeholders struct {
	of           map[string]string
	current, old int
}

func (p *placeholders) name(secret string, old bool) string {
	if name, known := p.of[secret]; known {
		return name
	}
	count := &p.current
	if old {
		count = &p.old
	}
	*count++
	word := "sensitive"
	if old && p.current > 0 {
		word = "old " + word
	}
	if *count > 1 {
		word += fmt.Sprint(" ", *count)
	}
	p.of[secret] = "(" + word + ")"
	return p.of[secret]
}
