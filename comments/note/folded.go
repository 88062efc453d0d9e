package note

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// reserve is the room that is kept for the notice that counts what was left out.
const reserve = 600

// foldedPart is one collapsed <details> element with n blocks, of which only those that fit are written.
type foldedPart struct {
	summary string // the title; it is put in HTML, so never untrusted text
	noun    string
	n       int
	block   func(i int) string
}

// fit writes the folded parts in order until a block exceeds the budget. notice says how many blocks were left out.
func fit(parts []foldedPart, budget int, runURL string) (body, notice string) {
	var b strings.Builder
	var left []string
	full := false
	for _, p := range parts {
		if p.n == 0 {
			continue
		}
		opening := "<details><summary>" + p.summary + "</summary>\n\n"
		const closing = "</details>\n\n"
		budget -= length(opening) + length(closing)
		written := 0
		for !full && written < p.n {
			block := p.block(written) + "\n"
			if length(block) > budget {
				full = true
				break
			}
			if written == 0 {
				b.WriteString(opening)
			}
			b.WriteString(block)
			budget -= length(block)
			written++
		}
		if written > 0 {
			b.WriteString(closing)
		}
		if written < p.n {
			left = append(left, plural(p.n-written, p.noun))
		}
	}
	if len(left) > 0 {
		notice = "Omitted for length: " + strings.Join(left, ", ")
		if l := link("web page", runURL); l != "" {
			notice += "; see the " + l
		}
		notice += ".\n"
	}
	return b.String(), notice
}

// askedFolds are the parts of the plans at gates that are not shown unfolded.
func askedFolds(in Input) (parts, inherited []foldedPart) {
	waiting, _ := waitingAt(in.Report)
	for _, a := range in.Asked {
		if in.combined && isHotfix(in.Report, a.Gate) { // a hotfix is a part of the main plan
			continue
		}
		what, shown := nameOf(in.Report, a.Gate), diff{}
		whole, _ := in.wholeAskedAt(a.Gate)
		plan, ofRoots := in.Story.Own(whole), slices.ContainsFunc(in.Report.Rounds, func(r report.Round) bool { return r.Roots && r.Gate == a.Gate })
		if a.Gate == waiting.line.Gate || slices.ContainsFunc(offeredRootGates(in.Report), func(r report.Round) bool { return r.Gate == a.Gate }) {
			_, folded := inheritedBlock(in.inheritedIn(whole), askedRoom, in.RunURL)
			shown, inherited = diffOf(plan.ChangeSet, plan.Details, askedRoom), append(inherited, folded...)
		}
		if !ofRoots { // a root gate's plan is a part of the main plan
			parts = append(parts, shown.rest([]foldedPart{whatChanges("What "+what+" changes, ", plan.ChangeSet)},
				outputValues("Outputs of "+what+", ", plan.ChangeSet, plan.Details), attributes("Attributes of "+what+", ", plan.ChangeSet, plan.Details))...)
		}
	}
	return parts, inherited
}

// foldedParts are the parts of the plans that are not shown unfolded. What is to be decided comes first.
func foldedParts(in Input, alike shared, open diff, inherited []foldedPart) []foldedPart {
	parts, atGates := askedFolds(in)
	inherited = append(inherited, atGates...)
	doc := in.Report.ChangeSet
	if in.showsOnlyGates() && diffOf(doc, in.Report.Details, askedRoom).values { // the gates' sections show every value
		return append(parts, inherited...)
	}
	var list []foldedPart
	if len(alike) > 0 {
		list, doc = alike.whatChanges(unit(doc)), alike.examplesFirst(doc)
	} else {
		list = []foldedPart{whatChanges("What changes, ", doc)}
	}
	parts = append(parts, open.rest(list, outputValues("Outputs, ", in.Report.ChangeSet, in.Report.Details), attributes("Attributes, ", doc, in.Report.Details))...)
	return append(append(parts, inherited...), fallbacks(in), earlier(in))
}

// nameOf names the round or wave that waits at a gate.
func nameOf(r report.Report, gate string) string {
	for _, round := range r.Rounds {
		if round.Gate == gate {
			return round.Name()
		}
	}
	for _, w := range r.Waves {
		if w.Gate == gate {
			return fmt.Sprintf("wave %d", w.Wave)
		}
	}
	if isHotfix(r, gate) {
		return "a hotfix"
	}
	return "this plan"
}

// titlesPerBlock splits a large member's list into blocks, so that a part of it can still be shown.
const titlesPerBlock = 40

// whatChanges lists the titles of all changes, member by member.
func whatChanges(title string, doc *changeset.Document) foldedPart {
	type chunk struct {
		member string
		titles []string
	}
	var chunks []chunk
	members := 0
	if doc != nil {
		last := ""
		for _, e := range doc.Entries {
			if !changes.Changing(e) {
				continue
			}
			if members == 0 || e.Member != last {
				members++
				chunks = append(chunks, chunk{member: e.Member})
			} else if len(chunks[len(chunks)-1].titles) == titlesPerBlock {
				chunks = append(chunks, chunk{member: e.Member})
			}
			last = e.Member
			c := &chunks[len(chunks)-1]
			c.titles = append(c.titles, changes.Title(e))
		}
	}
	return foldedPart{
		summary: title + plural(members, unit(doc)),
		noun:    "change list",
		n:       len(chunks),
		block: func(i int) string {
			return Inline(chunks[i].member) + "\n\n" + Fence("diff", strings.Join(chunks[i].titles, "\n"))
		},
	}
}

// attributes shows the values of each change. Replacements come first, because the last blocks may not fit.
func attributes(title string, doc *changeset.Document, details map[string]report.Details) foldedPart {
	return attributesOfPart(title, partOf(doc, details))
}

func attributesOfPart(title string, part changes.Part) foldedPart {
	renderer := part.Renderer
	var replaced, others []changeset.Entry
	for _, e := range cmp.Or(part.Document, &changeset.Document{}).Entries {
		switch {
		case !renderer.HasValues(e):
		case e.Action == changeset.Replace:
			replaced = append(replaced, e)
		default:
			others = append(others, e)
		}
	}
	blocks := renderer.Blocks(slices.Concat(replaced, others))
	return foldedPart{
		summary: title + plural(len(replaced)+len(others), "change"),
		noun:    "attribute detail",
		n:       len(blocks),
		block: func(i int) string {
			b := blocks[i]
			var lines []string
			for _, l := range renderer.Lines(b) {
				lines = append(lines, l.String())
			}
			name := b.Name()
			if len(b) == 1 {
				name = Inline(name)
			}
			return fmt.Sprintf("%s %s in %s\n\n", actionWord(b[0].Action), name, Inline(b[0].Member)) + Fence("diff", strings.Join(lines, "\n"))
		},
	}
}

func actionWord(a changeset.Action) string {
	switch a {
	case changeset.Delete:
		return "destroy"
	case changeset.NoOp:
		return "import"
	case changeset.Create, changeset.Update, changeset.Replace, changeset.Read, changeset.Forget:
		return string(a)
	}
	return Inline(string(a))
}

func article(a changeset.Action) string {
	if a == changeset.Update || a == changeset.NoOp {
		return "an " + actionWord(a)
	}
	return "a " + actionWord(a)
}

func fallbacks(in Input) foldedPart {
	all := in.Report.Fallbacks
	return foldedPart{
		summary: "Planned separately, " + plural(len(all), "component"),
		noun:    "grouping reason",
		n:       len(all),
		block: func(i int) string {
			return fmt.Sprintf("- %s: %s (%s)\n", Inline(all[i].Component), shortenText(all[i].Reason, 300), Text(string(all[i].Kind)))
		},
	}
}

// earlier shows how this plan differs from each plan that it replaced.
func earlier(in Input) foldedPart {
	return foldedPart{
		summary: fmt.Sprintf("Earlier plans of this pull request: %d", len(in.Earlier)),
		noun:    "earlier plan",
		n:       len(in.Earlier),
		block: func(i int) string {
			e := in.Earlier[i]
			head := fmt.Sprintf("since %s (head %s", shortDigest(e.Digest.Short()), sha(e.Head))
			if !e.At.IsZero() {
				head += ", " + e.At.UTC().Format("2006-01-02 15:04") + " UTC"
			}
			now := in.wholeReport().ChangeSet
			if in.Report.Status == report.PlanFailed { // a failed plan may lack members, so do not compare it
				now = nil
			}
			return head + "):\n\n" + sinceLines(e, now)
		},
	}
}

func sinceLines(e Earlier, now *changeset.Document) string {
	if e.Failed {
		return "- it failed, so it cannot be compared\n"
	}
	if e.Document == nil {
		return "- its change set is no longer stored\n"
	}
	if now == nil || len(now.Summary.Failed) > 0 {
		return "- it cannot be compared, because the new plan is incomplete\n"
	}
	diffs := changes.Since(e.Document, now)
	if len(diffs) == 0 {
		return "- " + sameChanges + "\n"
	}
	const shown = 40
	var b strings.Builder
	for _, d := range diffs[:min(len(diffs), shown)] {
		fmt.Fprintf(&b, "- %s in %s: %s\n", Inline(d.Name), Inline(d.Member), became(d))
	}
	if rest := len(diffs) - shown; rest > 0 {
		fmt.Fprintf(&b, "- and %d more\n", rest)
	}
	return b.String()
}

const sameChanges = "the same changes; what differs is hidden, computed, or in what the plan reads"

// Differences lists what changed between two plans, as plain text.
func Differences(earlier, now *changeset.Document) []string {
	diffs := changes.Since(earlier, now)
	if len(diffs) == 0 {
		return []string{sameChanges}
	}
	lines := make([]string, len(diffs))
	for i, d := range diffs {
		lines[i] = d.Name + " in " + d.Member + ": " + strings.ReplaceAll(became(d), "`", "")
	}
	return lines
}

func became(d changes.Difference) string {
	switch {
	case d.Was == "":
		return "new, " + article(d.Now)
	case d.Now == "":
		return "was " + article(d.Was) + ", now unchanged"
	case d.Was != d.Now:
		return "was " + article(d.Was) + ", is now " + article(d.Now)
	}
	return "writes different values to " + nameList(d.Paths, 8)
}
