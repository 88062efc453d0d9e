package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

// carries lists the merges that a commit's apply includes.
func (in Input) carries(g *report.Green) string {
	if len(g.Merges) == 0 {
		return "Includes no merges since the last apply."
	}
	return "Includes " + in.mergeList(g.Merges) + "."
}

// includes returns sentences that name the unapplied merges in a pull request's plan, and say which of them still need an
// approver.
func (in Input) includes() []string {
	a, quorum := in.Report.Approval, in.Ask.MinApprovals
	merges := a.Includes
	if len(merges) == 0 {
		if a.Code == gate.CodeAuthor && len(a.Uncovered) > 0 && in.Progress == "" { // from a merge whose plan was empty
			return []string{Inline(a.Uncovered[0].Member) + " is not covered: " + uncoveredReason(a.Uncovered[0])}
		}
		return nil
	}
	lines := []string{"This plan includes merges that are not applied yet: " + in.mergeList(merges) + "."}
	for _, m := range merges[:min(len(merges), shownMerges)] {
		if len(m.Authors) > 0 && !(cover.Included{Authors: m.Authors}).ApprovedBy(slices.Concat(a.ApprovedBy, a.Partial), quorum) {
			lines = append(lines, in.mergeName(m)+" needs an approver of this plan who did not write it: not "+nameList(handles(m.Authors), 10)+".")
		}
		for _, n := range m.Missing[:min(len(m.Missing), 3)] {
			owners := nameList(handles(in.here(n.Owners)), 10)
			lines = append(lines, fmt.Sprintf("%s still needs %d of %s for %s", in.mergeName(m), n.Count, owners, Inline(n.Member))+ownGate)
		}
	}
	return lines
}

// alsoApproved returns a paragraph that names the other merges that an approve line also approves, or "".
func (in Input) alsoApproved(line report.Line) string {
	merges := in.Story.AlsoApproved[line.Gate]
	if len(merges) == 0 {
		return ""
	}
	return "Approving this plan also approves the code of " + in.mergeList(merges) + ". Read that code first, because a plan does not show every edit.\n\n"
}

const ownGate = ", at its own gate. Approving this plan does not replace that."

// awaitsEarlierOwners reports whether the code owners of an included merge must approve before the plan can apply.
func (in Input) awaitsEarlierOwners() bool {
	return in.earlierOwners || slices.ContainsFunc(in.Report.Approval.Includes, func(m report.Merge) bool { return len(m.Missing) > 0 })
}

// ownMerges names the users who may approve at a gate, but not for the merge that they wrote. It leaves out the merges
// that have their approvals.
func (in Input) ownMerges() string {
	isExcluded := func(who string) bool { return slices.Contains(in.Ask.Excluded, who) }
	var parts []string
	for _, m := range in.Ask.Merges {
		if len(m.Unknown()) > 0 { // addressNotices explains unknown authors
			continue
		}
		m.Authors = in.here(slices.DeleteFunc(slices.Clone(m.Authors), func(who string) bool { return slices.Contains(m.Cleared, who) }))
		if authors := slices.DeleteFunc(slices.Clone(m.Authors), isExcluded); len(authors) > 0 && !m.ApprovedBy(in.Report.Approval.Partial, in.Ask.MinApprovals) {
			parts = append(parts, Inline(m.Name)+" is by "+nameList(handles(authors), 3))
		}
	}
	if rest := len(parts) - shownMerges; rest > 0 {
		parts = append(parts[:shownMerges], fmt.Sprintf("and %d more", rest))
	}
	if len(parts) == 0 {
		return ""
	}
	return " Each merge needs an approver who did not write it: " + strings.Join(parts, "; ") + "."
}

const shownMerges = 20

func (in Input) mergeList(merges []report.Merge) string {
	var parts []string
	for _, m := range merges[:min(len(merges), shownMerges)] {
		var state string
		switch {
		case m.PR == nil:
			state = "no pull request"
		case m.Invalid != "" && len(m.ApprovedBy) == 0:
			state = "no longer fully approved"
		case m.Approved == nil && len(m.ApprovedBy) == 0: // the record does not say whether an approver, an owner or a waiver was missing
			state = "not fully approved"
		default:
			state = "approved by " + nameList(people(m.ApprovedBy), 3)
		}
		parts = append(parts, in.mergeName(m)+" ("+state+")")
	}
	if rest := len(merges) - shownMerges; rest > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", rest))
	}
	return strings.Join(parts, ", ")
}

func (in Input) mergeName(m report.Merge) string {
	if m.PR != nil {
		return in.prName(*m.PR)
	}
	return sha(m.Commit)
}
