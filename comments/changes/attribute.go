package changes

import (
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

// Attribute shows what happens to one attribute. Objects, lists and JSON inside strings are
// compared by structure, and other strings of several lines by line.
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
	after, unknown := a.After, digest.Value{}
	switch {
	case a.Unknown && partial.After.IsNull():
		unknown = digest.BoolOf(true)
	case a.Unknown:
		after, unknown = partial.After, partial.Unknown
	}
	var p printer
	p.attribute(place{label: a.Path + ": ", remark: suffix}, parse(a.Before, digest.Value{}), parse(after, unknown))
	return p.result()
}
