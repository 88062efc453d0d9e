package changes

import (
	"math"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// Op says whether a line of a diff is added, removed, unchanged or hidden.
type Op byte

// The kinds of line. Hidden lines tell that something changed and not what.
const (
	Same    Op = ' '
	Removed Op = '-'
	Added   Op = '+'
	Hidden  Op = '!'
)

// Line is one line of a diff. Text does not include the +, - or other mark, which is in Op.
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
func Attribute(a changeset.Attribute) []Line { return Partials{}.Attribute(changeset.Entry{}, a) }

// attribute is a changing attribute, with as much of its values as may be shown.
type attribute struct {
	terraform.MaskedValue

	path, remark string
	sensitive    bool
}

func attributeOf(a changeset.Attribute, partial terraform.PartialValue) attribute {
	shown := attribute{MaskedValue: terraform.MaskedValue{Before: a.Before, After: a.After, Unknown: digest.BoolOf(a.Unknown)}, path: a.Path, sensitive: a.Sensitive}
	if a.Unknown && !a.Sensitive && !partial.After.IsNull() {
		shown.After = partial.After
		shown.Unknown = partial.Unknown
	}
	if a.ForcesReplacement {
		shown.remark = "  (forces replacement)"
	}
	return shown
}

func (a attribute) item(limit int) item {
	it := item{path: a.path, shown: a.lines(limit)}
	it.lines = it.shown
	if len(it.shown) > limit {
		it.lines = a.lines(math.MaxInt)
	}
	if isTrue(a.Unknown) {
		a.Before = digest.Value{}
		if brief := a.lines(limit); len(brief) <= limit {
			it.brief = brief
		}
	}
	return it
}

func (a attribute) lines(limit int) []Line {
	switch {
	case a.sensitive && isTrue(a.Unknown):
		return []Line{{Hidden, a.path + ": " + sensitive + " " + knownLater + a.remark}}
	case a.sensitive:
		return []Line{{Hidden, a.path + ": " + sensitive + a.remark}}
	case hiddenByName(a.path, a.Before), hiddenByName(a.path, a.After):
		return []Line{{Hidden, a.path + ": " + redact.Mark + a.remark}}
	}
	p := printer{limit: limit}
	p.attribute(place{label: a.path + ": ", remark: a.remark}, parse(a.Before, digest.Value{}), parse(a.After, a.Unknown))
	return p.result()
}
