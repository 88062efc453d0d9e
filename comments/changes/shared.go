package changes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/changeset/summary"
)

// manyMembers is the number of changing members from which they are shown in groups.
const manyMembers = 6

// Shared returns the groups of members that change alike, largest first. It returns nil if there
// are few members, or if grouping would not halve their list.
func Shared(doc *changeset.Document) []summary.Group {
	if doc == nil || len(doc.Members) < manyMembers {
		return nil
	}
	groups := slices.DeleteFunc(summary.Of(doc).Groups, func(g summary.Group) bool { return g.NoChanges })
	members := 0
	for _, g := range groups {
		members += len(g.Units)
	}
	if members < manyMembers || 2*len(groups) > members {
		return nil
	}
	return groups
}

// GroupLines lists what each unit of a group does. For a group that extends another, it lists
// only the further changes.
func GroupLines(g summary.Group) []string {
	listed := g.Changes
	if g.Extends != "" {
		listed = g.Plus
	}
	var lines []string
	for _, c := range listed {
		line := c.Line
		if c.Count > 1 {
			line += fmt.Sprintf(" (%d times)", c.Count)
		}
		if len(c.DiffersIn) > 0 {
			line += " (differs from " + c.DiffersFrom + " in " + strings.Join(c.DiffersIn, ", ") + ")"
		}
		lines = append(lines, line)
	}
	var types []string
	for _, s := range g.SideEffects {
		types = append(types, s.Type)
	}
	slices.Sort(types)
	for _, t := range slices.Compact(types) {
		lines = append(lines, "triggers "+t)
	}
	return lines
}
