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
	diffLines     = 120
	diffRoom      = 8_000 // code points
)

// diff is the part of a plan that the note shows unfolded. It is empty for a large plan.
type diff struct {
	text    string
	members []string
	// values reports that text has every attribute and output, and not only the resources' names.
	values bool
}

// partOf is the plan of one environment. doc may be nil.
func partOf(doc *changeset.Document, details map[string]report.Details) changes.Part {
	return changes.Part{Document: doc, Details: details, Renderer: changes.NewRenderer(doc, details)}
}

func diffOf(doc *changeset.Document, details map[string]report.Details, budget int) diff {
	return diffOfPart(partOf(doc, details), budget)
}

// diffOfPart returns a diff with all values if that is small. Otherwise it returns only the titles of the changed
// resources, or an empty diff if there are many.
func diffOfPart(part changes.Part, budget int) diff {
	doc := part.Document
	if doc == nil {
		return diff{}
	}
	var entries []changeset.Entry
	for _, e := range doc.Entries {
		if changes.Changing(e) {
			entries = append(entries, e)
		}
		if len(entries) > diffLines {
			return diff{}
		}
	}
	if d, fits := fenced(valueLines(part), budget); fits {
		d.values = true
		return d
	}
	if len(entries) > diffResources {
		return diff{}
	}
	titles := map[string][]string{}
	for _, e := range entries {
		titles[e.Member] = append(titles[e.Member], changes.Title(e))
	}
	d, _ := fenced(titles, budget)
	return d
}

// valueLines returns the diff of each member, or nil if there are too many different changes.
func valueLines(part changes.Part) map[string][]string {
	renderer := part.Renderer
	blocks := renderer.Blocks(part.Document.Entries)
	if len(blocks) > diffResources {
		return nil
	}
	lines := map[string][]string{}
	for _, b := range blocks {
		lines[b[0].Member] = append(lines[b[0].Member], renderer.Text(b)...)
	}
	for member, d := range part.Details {
		if len(d.Outputs) > 0 {
			lines[member] = append(lines[member], "  outputs")
		}
		for _, o := range d.Outputs {
			lines[member] = append(lines[member], changes.Indented(renderer.Output(member, o))...)
		}
	}
	return lines
}

// fenced puts the lines in a code block. It returns an empty diff if they do not fit the budget.
func fenced(lines map[string][]string, budget int) (d diff, fits bool) {
	d.members = slices.Sorted(maps.Keys(lines))
	total := 0
	for _, member := range d.members {
		total += len(lines[member])
		if total > diffLines {
			return diff{}, false
		}
		fence := Fence("diff", strings.Join(lines[member], "\n"))
		d.text += Inline(member) + "\n\n" + fence + "\n"
		complete := strings.Count(fence, "\n") == len(lines[member])+2 // false if redaction swallowed lines
		if !complete || length(d.text) > min(budget, diffRoom) {
			return diff{}, false
		}
	}
	return d, lines != nil
}

// rest returns the folded parts that show what d leaves out: list has the resources' names, and values their attributes
// and outputs.
func (d diff) rest(list []foldedPart, values ...foldedPart) []foldedPart {
	switch {
	case d.text == "":
		return append(list, values...)
	case d.values:
		return nil
	}
	return values
}

// textPlanLink leads a reviewer to the plan as Terraform prints it, which is in the log.
func textPlanLink(in Input) string {
	printed := func(e changeset.Entry) bool { return e.Lexicon == "terraform" && changes.Changing(e) }
	_, asks := AskedLine(in)
	if doc := in.Report.ChangeSet; !asks || doc == nil || !slices.ContainsFunc(doc.Entries, printed) {
		return ""
	}
	return " · " + link("Terraform's text", in.LogURL+"?expand")
}
