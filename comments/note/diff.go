package note

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// Limits on what is shown unfolded.
const (
	diffResources = 30
	diffLines     = 80
	diffRoom      = 8_000 // code points
)

// diff is the part of a plan that the note shows unfolded. It is empty for a large plan.
type diff struct {
	text    string
	members []string
	// values says that text has every attribute and output, and not only the resources' names.
	values bool
}

// diffOf returns the whole change if it is small, else its resources if those are few.
func diffOf(doc *changeset.Document, details map[string]report.Details, budget int) diff {
	if doc == nil {
		return diff{}
	}
	entries, n := map[string][]changeset.Entry{}, 0
	for _, e := range doc.Entries {
		if !changes.Changing(e) {
			continue
		}
		if n++; n > diffResources {
			return diff{}
		}
		entries[e.Member] = append(entries[e.Member], e)
	}
	partials := changes.PartialsOf(doc, details)
	for _, values := range []bool{true, false} {
		lines := map[string][]string{}
		for member, list := range entries {
			for _, e := range list {
				lines[member] = append(lines[member], entryLines(e, partials, values)...)
			}
		}
		for member, d := range details {
			if values && len(d.Outputs) > 0 {
				lines[member] = append(lines[member], "  outputs")
				for _, o := range d.Outputs {
					lines[member] = append(lines[member], indented(partials.Output(member, o))...)
				}
			}
		}
		d, total := diff{members: slices.Sorted(maps.Keys(lines)), values: values}, 0
		for _, member := range d.members {
			if total += len(lines[member]); total > diffLines {
				break
			}
			fence := Fence("diff", strings.Join(lines[member], "\n"))
			if strings.Count(fence, "\n") != len(lines[member])+2 { // masking one resource must not hide the next
				return diff{}
			}
			d.text += Inline(member) + "\n\n" + fence + "\n"
		}
		if total <= diffLines && length(d.text) <= min(budget, diffRoom) {
			return d
		}
	}
	return diff{}
}

func entryLines(e changeset.Entry, partials changes.Partials, values bool) []string {
	if !values {
		return []string{changes.Title(e)}
	}
	bare := e
	bare.Attributes = nil
	lines := []string{changes.Title(bare)}
	var computed []string // a new resource has dozens
	for _, a := range e.Attributes {
		if e.Action == changeset.Create && a.Unknown && !a.Sensitive && !partials.Has(e, a) {
			computed = append(computed, a.Path)
		} else {
			lines = append(lines, indented(partials.Attribute(e, a))...)
		}
	}
	for names := range slices.Chunk(computed, 6) {
		lines = append(lines, "+     known after apply: "+strings.Join(names, ", "))
	}
	return lines
}

func indented(attribute []changes.Line) (lines []string) {
	for _, l := range attribute {
		l.Text = "    " + l.Text
		lines = append(lines, l.String())
	}
	return lines
}

// rest returns the folded parts of a plan that d does not show. list is the part with the resources' names.
func (d diff) rest(list []foldedPart, values ...foldedPart) []foldedPart {
	switch {
	case d.text == "":
		return append(list, values...)
	case d.values:
		return nil
	}
	return values
}
