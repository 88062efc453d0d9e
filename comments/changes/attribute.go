package changes

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// Op says what a line of a difference stands for.
type Op byte

// The kinds of line. Hidden lines tell that something changed and not what.
const (
	Same    Op = ' '
	Removed Op = '-'
	Added   Op = '+'
	Hidden  Op = '!'
)

// Line is one line of a difference, without its mark.
type Line struct {
	Op   Op
	Text string
}

// String is the line with its mark and a space.
func (l Line) String() string { return string(rune(l.Op)) + " " + l.Text }

const (
	knownLater = "(known after apply)"
	sensitive  = "(sensitive value)"
	maxLines   = 120 // shown of one attribute
)

// Attribute shows what happens to one attribute. Strings of several lines, and
// JSON inside strings, are compared line by line, so that only what changed is
// marked as changed.
func Attribute(a changeset.Attribute) []Line { return attributeLines(a, terraform.PartialValue{}) }

func attributeLines(a changeset.Attribute, partial terraform.PartialValue) []Line {
	suffix := ""
	if a.ForcesReplacement {
		suffix = "  (forces replacement)"
	}
	switch {
	case a.Sensitive && a.Unknown:
		return []Line{{Hidden, a.Path + ": " + sensitive + " " + knownLater + suffix}}
	case a.Sensitive:
		return []Line{{Hidden, a.Path + ": " + sensitive + suffix}}
	case redact.SecretName(a.Path):
		return []Line{{Hidden, a.Path + ": " + redact.Mark + suffix}}
	}
	omitted := 0
	if a.Unknown {
		a.Before, partial.After, omitted = changedKeys(a.Before, partial.After, partial.Unknown)
	} else {
		a.Before, a.After, omitted = changedKeys(a.Before, a.After, digest.Value{})
	}
	if omitted > 0 {
		suffix = fmt.Sprintf("  (and %d unchanged)", omitted) + suffix
	}
	before, after := readable(a.Before), readable(a.After)
	if a.Unknown {
		after = []string{knownLater}
		if !partial.After.IsNull() {
			after = pretty(partial.After, partial.Unknown)
		}
	}
	if len(before) <= 1 && len(after) <= 1 {
		return scalar(a.Path, before, after, suffix)
	}
	lines := []Line{{Same, a.Path + ":" + suffix}}
	for _, l := range Compare(before, after) {
		lines = append(lines, Line{l.Op, "    " + l.Text})
	}
	return lines
}

func scalar(path string, before, after []string, suffix string) []Line {
	var lines []Line
	if len(before) > 0 {
		lines = append(lines, Line{Removed, path + ": " + before[0]})
	}
	if len(after) > 0 {
		lines = append(lines, Line{Added, path + ": " + after[0]})
	}
	if len(lines) == 0 {
		lines = append(lines, Line{Same, path + ": null"})
	}
	lines[len(lines)-1].Text += suffix
	return lines
}

// readable is a value as lines; none for null and absent.
func readable(v digest.Value) []string {
	if v.IsNull() {
		return nil
	}
	text, isString := v.Text()
	if !isString {
		return pretty(v, digest.Value{})
	}
	if inner := embedded(text); len(inner) > 1 || len(inner) == 1 && strings.Contains(inner[0], redact.Mark) {
		return inner
	}
	text = redact.Text(text)
	if strings.Contains(strings.TrimRight(text, "\n"), "\n") {
		return strings.Split(strings.TrimRight(text, "\n"), "\n")
	}
	return []string{quoteJSON(text)}
}

// embedded reads JSON objects and arrays that stand in a string, as policy
// documents do; nil when the text is no such thing.
func embedded(text string) []string {
	trimmed := strings.TrimSpace(text)
	if len(trimmed) < 2 || trimmed[0] != '{' && trimmed[0] != '[' {
		return nil
	}
	v, err := digest.Decode([]byte(trimmed))
	if err != nil {
		return nil
	}
	return pretty(v, digest.Value{})
}

const oneLine = 60

// pretty prints a value with secrets hidden: short ones on one line, longer ones
// indented, keys in order. Every element ends in a comma, so that adding one
// changes no other line. unknown has true at the leaves that are known after apply.
func pretty(v, unknown digest.Value) []string {
	v = redact.Value(v)
	if s := compact(v, unknown); len(s) <= oneLine {
		return []string{s}
	}
	var p printer
	p.value("", v, unknown, "")
	return p.lines
}

type printer struct{ lines []string }

func (p *printer) value(prefix string, v, unknown digest.Value, suffix string) {
	indent := prefix[:len(prefix)-len(strings.TrimLeft(prefix, " "))]
	switch {
	case v.Kind() == digest.Object && v.Len() > 0:
		p.lines = append(p.lines, prefix+"{")
		for _, k := range v.Keys() {
			member := v.Get(k)
			if hides(v, unknown, k) {
				member = digest.StringOf(redact.Mark)
			}
			p.value(indent+"  "+quoteJSON(k)+": ", member, unknown.Get(k), ",")
		}
		p.lines = append(p.lines, indent+"}"+suffix)
	case v.Kind() == digest.Array && v.Len() > 0:
		p.lines = append(p.lines, prefix+"[")
		for i := range v.Len() {
			p.value(indent+"  ", v.At(i), unknown.At(i), ",")
		}
		p.lines = append(p.lines, indent+"]"+suffix)
	default:
		p.lines = append(p.lines, prefix+compact(v, unknown)+suffix)
	}
}

// hides reports whether a member of an object stands under a secret name: its
// own, or the one that a list of name and value pairs gives beside it. A name that
// is not known yet may be secret.
func hides(object, unknown digest.Value, key string) bool {
	if object.Get(key).IsNull() {
		return false
	}
	if redact.SecretName(key) {
		return true
	}
	if key != "value" && key != "Value" {
		return false
	}
	for _, label := range []string{"name", "Name", "key", "Key"} {
		if name, ok := object.Get(label).Text(); ok && redact.SecretName(name) || isTrue(unknown.Get(label)) {
			return true
		}
	}
	return false
}

func isTrue(v digest.Value) bool {
	b, _ := v.Bool()
	return b
}

// compact prints a value on one line, secrets hidden.
func compact(v, unknown digest.Value) string {
	if isTrue(unknown) {
		return knownLater
	}
	switch v.Kind() {
	case digest.Object:
		parts := make([]string, 0, v.Len())
		for _, k := range v.Keys() {
			value := compact(v.Get(k), unknown.Get(k))
			if hides(v, unknown, k) {
				value = quoteJSON(redact.Mark)
			}
			parts = append(parts, quoteJSON(k)+": "+value)
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case digest.Array:
		parts := make([]string, 0, v.Len())
		for i := range v.Len() {
			parts = append(parts, compact(v.At(i), unknown.At(i)))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case digest.String:
		s, _ := v.Text()
		return quoteJSON(redact.Text(s))
	case digest.Absent:
		return "null"
	}
	raw, err := v.MarshalJSON()
	if err != nil {
		return "null"
	}
	return string(raw)
}

func quoteJSON(s string) string {
	raw, err := digest.StringOf(s).MarshalJSON()
	if err != nil {
		return `""`
	}
	return string(raw)
}
