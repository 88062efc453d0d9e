package changes

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
)

const (
	oneLine  = 72 // bytes up to which an object or a list is printed on one line
	maxItems = 10 // shown of an unchanged object or list
)

// place is where a value is printed.
type place struct {
	depth int
	// label comes before the value, and remark at the end of its first line.
	label, remark string
	// inElement is set inside the elements of a list, which have no name of their own.
	inElement bool
}

func (at place) inner() place { return place{depth: at.depth + 1, inElement: at.inElement} }

func (at place) field(key string) place {
	at = at.inner()
	at.label = label(key)
	return at
}

func (at place) remarking(text string) place {
	at.remark = "  (" + text + ")" + at.remark
	return at
}

func label(key string) string { return quoteJSON(redact.Text(key)) + ": " }

// labelled joins a label and its value. It omits the colon between a secret name and a list, because a second redaction of
// the line would take the opening bracket for a secret.
func labelled(label, text string) string {
	if strings.HasPrefix(text, "[") && text != "[]" && redact.SecretName(label) {
		return strings.TrimSuffix(label, ": ") + " " + text
	}
	return label + text
}

// printer collects lines up to a limit, and counts the rest.
type printer struct {
	limit                       int
	lines                       []Line
	omittedLines, omittedValues int
}

// line prints a line, or only counts it once the limit is reached. values is the number of values that the line shows.
func (p *printer) line(op Op, at place, text string, values int) {
	if len(p.lines) < p.limit {
		p.lines = append(p.lines, Line{op, strings.Repeat("  ", at.depth) + labelled(at.label, text) + at.remark})
		return
	}
	p.omittedLines++
	if op != Same {
		p.omittedValues += values
	}
}

// count says how many things are left out, if any.
func (p *printer) count(op Op, at place, n int, noun string) {
	if n > 0 {
		p.line(op, at, "… "+plural(n, noun), 0)
	}
}

func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

func (p *printer) result() []Line {
	if p.omittedLines == 0 {
		return p.lines
	}
	return append(p.lines, Line{Hidden, "… " + plural(p.omittedLines, "more line") + ", with " + plural(p.omittedValues, "changed value")})
}

// whole prints a value that is added, removed or unchanged. n may be nil.
func (p *printer) whole(op Op, at place, n *node) {
	if n == nil {
		return
	}
	if text, fits := n.inline(oneLine); fits || len(n.items) == 0 {
		p.line(op, at, text, n.leaves())
		return
	}
	opening, closing := n.brackets()
	p.line(op, at, opening, 0)
	nulls, more := 0, 0
	for i, item := range n.items {
		switch {
		case n.kind == object && item.kind == unset:
			nulls++
		case op == Same && i-nulls >= maxItems:
			more++
		case n.kind == object:
			p.whole(op, at.field(n.keys[i]), item)
		default:
			p.whole(op, at.inner(), item)
		}
	}
	p.count(op, at.inner(), more, "unchanged "+n.itemNoun())
	p.count(op, at.inner(), nulls, "null field")
	p.line(op, place{depth: at.depth}, closing, 0)
}

// inline returns the value on one line, and whether that fits the width.
func (n *node) inline(width int) (string, bool) {
	switch {
	case n.kind == scalar || n.kind == unset:
		return n.text, len(n.text) <= width
	case n.kind == multiline || width <= 0:
		return "", false
	}
	opening, closing := n.brackets()
	width -= len(opening) + len(closing)
	var parts []string
	for i, item := range n.items {
		prefix := ""
		if n.kind == object {
			prefix = label(n.keys[i])
		}
		text, fits := item.inline(width - len(prefix))
		if !fits {
			return "", false
		}
		parts = append(parts, labelled(prefix, text))
		width -= len(prefix) + len(text) + len(", ")
	}
	return opening + strings.Join(parts, ", ") + closing, true
}

func (n *node) brackets() (opening, closing string) {
	switch n.kind {
	case object:
		opening, closing = "{", "}"
	case list:
		opening, closing = "[", "]"
	default:
		return "<<-EOT", "EOT"
	}
	if n.isJSON() {
		return "jsonencode(" + opening, closing + ")"
	}
	return opening, closing
}

func (n *node) itemNoun() string {
	switch n.kind {
	case object:
		return "field"
	case list:
		return "element"
	default:
		return "line"
	}
}
