package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
)

// MinSummaryLimit is the room that the notice of SummaryMarkdown may need.
const MinSummaryLimit = 200

// section is one list of a summary.
type section struct {
	title, one, many string
	n                int
	item             func(i int) string
}

func (s section) count(n int) string {
	if n == 1 {
		return "1 " + s.one
	}
	return fmt.Sprintf("%d %s", n, s.many)
}

// style escapes untrusted text for one medium: Markdown or a terminal.
type style struct {
	name, sentence func(string) string
	group          func(title, units string, lines []string) string
}

// SummaryText renders a summary for a terminal, in full.
func SummaryText(s summary.Summary) string {
	oneLine := strings.NewReplacer("\n", `\n`, "\t", `\t`)
	name := func(text string) string { return oneLine.Replace(Plain(text)) }
	sections := sectionsOf(s, style{
		name:     name,
		sentence: func(text string) string { return strings.Join(strings.Fields(Plain(text)), " ") },
		group: func(title, units string, lines []string) string {
			var b strings.Builder
			b.WriteString(title + "\n    " + units + "\n")
			for _, line := range lines {
				b.WriteString("      " + name(line) + "\n")
			}
			return strings.TrimSuffix(b.String(), "\n")
		},
	})
	var b strings.Builder
	b.WriteString(headline(s, sections) + "\nChange set " + s.ChangeSet.String() + "\n")
	for _, part := range sections {
		for i := range part.n {
			if i == 0 {
				b.WriteString("\n" + part.title + ":\n")
			}
			b.WriteString("  " + part.item(i) + "\n")
		}
	}
	return b.String()
}

// SummaryMarkdown renders a summary in at most limit code points, which is at least
// MinSummaryLimit. Whole items are left out from the end, and a notice counts them.
func SummaryMarkdown(s summary.Summary, limit int) string {
	sections := sectionsOf(s, style{
		name:     Inline,
		sentence: func(text string) string { return shortenText(text, 700) },
		group: func(title, units string, lines []string) string {
			if len(lines) == 0 {
				return title + "\n\n" + units + "\n"
			}
			return title + "\n\n" + units + "\n\n" + Fence("diff", strings.Join(lines, "\n"))
		},
	})
	// The headline is block 0, and the items of all sections follow.
	blocks := []string{"**" + headline(s, sections) + "**\n\nChange set `" + s.ChangeSet.String() + "`\n"}
	used := length(blocks[0])
	for k, part := range sections {
		for i := 0; i < part.n && used <= limit; i++ {
			block := part.item(i) + "\n"
			if k != groupSection {
				block = "- " + block
			}
			if i == 0 {
				block = "\n#### " + part.title + "\n\n" + block
			}
			blocks, used = append(blocks, block), used+length(block)
		}
	}
	notice := ""
	for used+length(notice) > limit && len(blocks) > 0 {
		used -= length(blocks[len(blocks)-1])
		blocks = blocks[:len(blocks)-1]
		notice = omitted(sections, max(0, len(blocks)-1))
	}
	return strings.Join(blocks, "") + notice
}

// omitted returns the notice that counts, by section, the items left out of a summary that shows only the first shown
// items.
func omitted(sections []section, shown int) string {
	var left []string
	for _, part := range sections {
		if part.n > shown {
			left = append(left, part.count(part.n-shown))
		}
		shown = max(0, shown-part.n)
	}
	if len(left) == 0 {
		left = []string{"the headline"}
	}
	return "\nOmitted for length: " + strings.Join(left, ", ") + ".\n"
}

// The sections of a summary, in order.
const (
	destroySection = iota
	forgetSection
	importSection
	effectSection
	failedSection
	holeSection
	groupSection
)

func sectionsOf(s summary.Summary, st style) []section {
	resources := func(list []summary.Resource, verb string) func(int) string {
		return func(i int) string {
			r, verb := list[i], verb
			if verb == "" {
				verb = actionWord(r.Action)
			}
			return verb + " " + st.name(changes.Name(changeset.Entry{Address: r.Address, Deposed: r.Deposed})) + " in " + st.name(r.Member)
		}
	}
	incomplete := map[string]bool{}
	for _, h := range s.Holes {
		incomplete[h.Member] = true
	}
	return []section{
		destroySection: {"Destroys and replacements", "destroy or replacement", "destroys or replacements", len(s.Destroys), resources(s.Destroys, "")},
		forgetSection:  {"Forgets", "forget", "forgets", len(s.Forgets), resources(s.Forgets, "forget")},
		importSection:  {"Imports", "import", "imports", len(s.Imports), resources(s.Imports, "import")},
		effectSection: {"Triggered actions", "triggered action", "triggered actions", len(s.SideEffects), func(i int) string {
			e := s.SideEffects[i]
			line := st.name(e.Address) + " in " + st.name(e.Member)
			if e.Trigger != "" {
				line += ", by " + st.name(e.Trigger)
			}
			if e.Event != "" {
				line += " (" + st.name(e.Event) + ")"
			}
			return line
		}},
		failedSection: {"Failed to plan", "failed member", "failed members", len(s.Failed), func(i int) string {
			return st.name(s.Failed[i].Member) + ": " + st.sentence(s.Failed[i].Reason)
		}},
		holeSection: {"Holes (not planned)", "hole", "holes", len(s.Holes), func(i int) string {
			h := s.Holes[i]
			return st.name(h.Address) + " in " + st.name(h.Member) + ": " + st.sentence(h.Reason)
		}},
		groupSection: {"Groups", "group", "groups", len(s.Groups), func(i int) string {
			g := s.Groups[i]
			units := make([]string, len(g.Units))
			for i, u := range g.Units {
				units[i] = st.name(u)
			}
			holes := slices.ContainsFunc(g.Units, func(u string) bool { return incomplete[u] })
			return st.group(st.name(g.ID)+": "+groupTitle(g, s.Unit, holes, st.name), strings.Join(units, ", "), changes.GroupLines(g))
		}},
	}
}

func headline(s summary.Summary, sections []section) string {
	parts := []string{plural(s.Units, string(s.Unit)), plural(len(s.Groups), "group")}
	provisional := 0
	for _, g := range s.Groups {
		provisional += one(g.Provisional)
	}
	if provisional > 0 {
		parts = append(parts, fmt.Sprintf("%d provisional", provisional))
	}
	for _, k := range []int{failedSection, destroySection, forgetSection, importSection, effectSection, holeSection} {
		if part := sections[k]; part.n > 0 || k == destroySection {
			parts = append(parts, part.count(part.n))
		}
	}
	return strings.Join(parts, ", ")
}

// groupTitle describes a group. holes reports that the plan of one of its members is incomplete.
func groupTitle(g summary.Group, unit summary.Unit, holes bool, name func(string) string) string {
	title := plural(len(g.Units), string(unit))
	if g.Resource != "" {
		title += " of " + name(g.Resource)
	}
	if g.Outlier {
		title += ", outlier"
	}
	if g.Provisional {
		title += ", provisional (planned before what it reads was applied)"
	}
	switch {
	case g.NoChanges && holes:
		return title + ", no change outside the holes"
	case g.NoChanges:
		return title + ", no change"
	case g.Extends != "":
		return title + ", the change of " + name(g.Extends) + " plus"
	case len(g.Units) == 1:
		return title + ", one change"
	}
	return title + ", identical change"
}
