package note

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
)

// sharedRoom bounds the table of groups, in code points.
const sharedRoom = 6_000

// shared are the sets of members whose plans make the same change. It is empty if the note lists members one by one.
type shared []summary.Group

// table has one short row for each group. The folded lists have the rest.
func (groups shared) table(noun string, budget int, runURL string) string {
	const members, lines = 2, 3
	set := rowSet{noun: "distinct change", runURL: runURL, header: "| change | " + noun + "s | each " + noun + " |\n|---|---|---|\n"}
	for _, g := range groups {
		what := nameList(changes.GroupLines(g), lines)
		if g.Extends != "" {
			what = Inline(g.Extends) + " plus " + what
		}
		if g.Provisional {
			what = "provisional: " + what
		}
		set.rows = append(set.rows, fmt.Sprintf("| %s | **%d**: %s | %s |\n", Inline(g.ID), len(g.Units), nameList(g.Units, members), what))
	}
	return set.render(min(budget, sharedRoom))
}

// members is the set of all members in a group.
func (groups shared) members() map[string]bool {
	set := map[string]bool{}
	for _, g := range groups {
		for _, member := range g.Units {
			set[member] = true
		}
	}
	return set
}

// whatChanges lists the changes of all groups, and then their members, which take more room.
func (groups shared) whatChanges(noun string) []foldedPart {
	const namesPerBlock = 50
	type chunk struct {
		group summary.Group
		items []string
	}
	var titles, names []chunk
	for _, g := range groups {
		for lines := range slices.Chunk(changes.GroupLines(g), titlesPerBlock) {
			titles = append(titles, chunk{g, lines})
		}
		for units := range slices.Chunk(g.Units, namesPerBlock) {
			names = append(names, chunk{g, units})
		}
	}
	return []foldedPart{{
		summary: "What changes, " + plural(len(groups), "distinct change"), noun: "change list", n: len(titles),
		block: func(i int) string {
			g := titles[i].group
			return Inline(g.ID) + ": " + groupTitle(g, summary.Unit(noun), false, Inline) + "\n\n" + Fence("diff", strings.Join(titles[i].items, "\n"))
		},
	}, {
		summary: capital(noun) + "s of each change", noun: noun + " list", n: len(names),
		block: func(i int) string {
			return Inline(names[i].group.ID) + ": " + nameList(names[i].items, namesPerBlock) + "\n"
		},
	}}
}

// examplesFirst moves the entries of each group's first member to the front, so that the values of
// every distinct change are shown before any is repeated.
func (groups shared) examplesFirst(doc *changeset.Document) *changeset.Document {
	rank := map[string]int{}
	for i, g := range groups {
		rank[g.Units[0]] = i - len(groups)
	}
	entries := slices.Clone(doc.Entries)
	slices.SortStableFunc(entries, func(a, b changeset.Entry) int { return cmp.Compare(rank[a.Member], rank[b.Member]) })
	return &changeset.Document{Entries: entries}
}

// folded returns the table as a folded part, in blocks that each have the header.
func (s rowSet) folded(title string) foldedPart {
	const perBlock = 50
	blocks := slices.Collect(slices.Chunk(s.rows, perBlock))
	return foldedPart{
		summary: title + plural(len(s.rows), s.noun), noun: s.noun + " table", n: len(blocks),
		block: func(i int) string { return s.header + strings.Join(blocks[i], "") },
	}
}
