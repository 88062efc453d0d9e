package changes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

const context = 2 // unchanged lines or short elements on each side of a change

func (p *printer) attribute(at place, before, after *node) {
	switch {
	case before.hash == after.hash:
		p.whole(Same, at, after)
	case before.kind == unset:
		p.whole(Added, at, after)
	case after.kind == unset:
		p.whole(Removed, at, before)
	default:
		p.change(at, before, after)
	}
}

// change prints two values that differ. One may be nil.
func (p *printer) change(at place, before, after *node) {
	if before == nil || after == nil {
		p.whole(Removed, at, before)
		p.whole(Added, at, after)
		return
	}
	if remark := subtleChange(before, after); remark != "" {
		at = at.remarking(remark)
	}
	switch {
	case sameShape(before, after):
		p.structure(at, before, after)
	case before.kind == scalar && after.kind == scalar && before.text == after.text:
		p.line(Hidden, at.remarking("the hidden part changes"), after.text, 1)
	default:
		p.whole(Removed, place{depth: at.depth, label: at.label}, before)
		p.whole(Added, at, after)
	}
}

func sameShape(a, b *node) bool {
	return a.kind == b.kind && a.isJSON() == b.isJSON() && len(a.items) > 0 && len(b.items) > 0
}

func sameItems(a, b *node) bool {
	return a.kind == b.kind && slices.Equal(a.keys, b.keys) && slices.Equal(hashes(a.items), hashes(b.items))
}

// subtleChange describes a change that is hard to see in a diff, such as one of whitespace or order only. It returns ""
// for any other.
func subtleChange(before, after *node) string {
	const whitespace = "only whitespace changes"
	was, is := strings.Fields(before.source), strings.Fields(after.source)
	sameJSON := before.isJSON() && after.isJSON() && sameItems(before, after)
	switch {
	case sameJSON && strings.Join(was, "") == strings.Join(is, ""):
		return whitespace
	case sameJSON:
		return "only the formatting of the JSON changes"
	case len(was) > 0 && slices.Equal(was, is) && before.source != after.source:
		return whitespace
	case !sameShape(before, after):
		return ""
	case before.kind == multiline && strings.HasSuffix(before.source, "\n") != strings.HasSuffix(after.source, "\n"):
		return "the final newline changes too"
	case before.kind == list && reordered(before.items, after.items):
		return "only the order changes"
	}
	return ""
}

func (p *printer) structure(at place, before, after *node) {
	opening, closing := after.brackets()
	if sameItems(before, after) { // only the order differs, as the remark says
		p.line(Hidden, at, opening+" … "+closing, 1)
		return
	}
	switch {
	case after.kind == object:
		p.line(Same, at, opening, 0)
		p.fields(at, before, after)
	case before.isBlock() && after.isBlock():
		p.line(Same, at, opening+"{", 0)
		closing = "}" + closing
		// Only a small block is printed like a list element. A large block has many defaults, and none is needed to
		// identify it.
		p.fields(place{depth: at.depth, inElement: len(after.items[0].keys) <= maxItems}, before.items[0], after.items[0])
	default:
		p.line(Same, at, opening, 0)
		p.sequence(place{depth: at.depth + 1, inElement: true}, matchItems(before.items, after.items), after.itemNoun())
	}
	p.line(Same, place{depth: at.depth}, closing, 0)
}

// isBlock reports whether a value is a list of one object, as a nested block is in a plan.
func (n *node) isBlock() bool {
	return n.kind == list && len(n.items) == 1 && n.items[0].kind == object && !n.items[0].isJSON()
}

// identifies reports whether a key names an element of a list. Unlike terraform.Identifies it accepts "id" and "key",
// which may be secret as attributes of a resource.
func identifies(key string) bool {
	return terraform.Identifies(key) || strings.EqualFold(key, "id") || strings.EqualFold(key, "key")
}

func (p *printer) fields(at place, before, after *node) {
	keys := slices.Concat(before.keys, after.keys)
	slices.SortFunc(keys, digest.Compare)
	others, omitted := 0, 0
	for _, key := range slices.Compact(keys) {
		was, is := before.field(key), after.field(key)
		switch {
		case was == nil || is == nil || was.hash != is.hash:
			p.change(at.field(key), was, is)
		case is.isEmpty():
			omitted++
		case identifies(key) && (at.inElement || len(after.keys) <= 3*maxItems):
			p.whole(Same, at.field(key), is)
		case at.inElement && others < maxItems && is.isShort():
			others++
			p.whole(Same, at.field(key), is)
		default:
			omitted++
		}
	}
	p.count(Same, at.inner(), omitted, "unchanged field")
}

func (n *node) isShort() bool {
	_, fits := n.inline(oneLine)
	return fits || len(n.items) == 0 && len(n.text) <= 4*oneLine
}

func (p *printer) sequence(at place, edits []edit, noun string) {
	var skipped []*node
	flush := func() {
		if len(skipped) == 1 && skipped[0].isShort() {
			p.whole(Same, at, skipped[0])
		} else {
			p.count(Same, at, len(skipped), "unchanged "+noun)
		}
		skipped = skipped[:0]
	}
	parents := enclosing(edits)
	for i, e := range edits {
		near := parents[i] || slices.ContainsFunc(edits[max(0, i-context):min(len(edits), i+context+1)], edit.changes)
		if !e.changes() && (!near || !e.after.isShort()) {
			skipped = append(skipped, e.after)
			continue
		}
		flush()
		switch {
		case !e.changes():
			p.whole(Same, at, e.after)
		case e.moved:
			p.change(at.remarking(fmt.Sprintf("moves from index %d to %d", e.Old, e.New)), e.before, e.after)
		default:
			p.change(at, e.before, e.after)
		}
	}
	flush()
}

// enclosing marks the lines under which a change is indented, such as its parent keys in YAML.
func enclosing(edits []edit) []bool {
	parents, depth := make([]bool, len(edits)), 0
	for i, e := range slices.Backward(edits) {
		line := cmp.Or(e.after, e.before).text
		content := strings.TrimLeft(line, " \t")
		indent := len(line) - len(content)
		if strings.HasPrefix(content, "- ") { // a YAML list item may have its parent key's indentation
			indent++
		}
		switch {
		case e.changes():
			depth = max(depth, indent)
		case content != "" && content[0] != '#' && indent < depth:
			parents[i] = true
			depth = indent
		}
	}
	return parents
}
