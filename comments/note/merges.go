package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/report"
)

// carries lists the merges of a green commit.
func carries(g *report.Green) string {
	if len(g.Merges) == 0 {
		return "Includes no merges since the last apply."
	}
	return "Includes " + mergeList(g.Merges) + "."
}

// includes names the unapplied merges in a pull request's plan, and those that still need an approver.
func includes(a report.Approval, quorum int) []string {
	merges := a.Includes
	if len(merges) == 0 {
		return nil
	}
	lines := []string{"This plan includes merges that are not applied yet: " + mergeList(merges) + "."}
	for _, m := range merges[:min(len(merges), shownMerges)] {
		if len(m.Authors) > 0 && !(cover.Included{Authors: m.Authors}).ApprovedBy(slices.Concat(a.ApprovedBy, a.Partial), quorum) {
			lines = append(lines, mergeName(m)+" needs an approver of this plan who did not write it: not "+nameList(handles(m.Authors), 10)+".")
		}
	}
	return lines
}

const shownMerges = 20

func mergeList(merges []report.Merge) string {
	var parts []string
	for _, m := range merges[:min(len(merges), shownMerges)] {
		var state string
		switch {
		case m.PR == nil:
			state = "no pull request"
		case m.Invalid != "":
			state = "its approval does not count"
		case m.Approved == nil:
			state = "not approved"
		default:
			state = "approved by " + nameList(people(m.ApprovedBy), 3)
		}
		parts = append(parts, mergeName(m)+" ("+state+")")
	}
	if rest := len(merges) - shownMerges; rest > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", rest))
	}
	return strings.Join(parts, ", ")
}

func mergeName(m report.Merge) string {
	if m.PR != nil {
		return prName(*m.PR)
	}
	return sha(m.Commit)
}
