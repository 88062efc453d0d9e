package applygates

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// carriedBy returns, for each member of a plan, the commits that may affect it and that it has yet to apply.
func (s Scope) carriedBy(doc *changeset.Document) map[string][]string {
	carried := map[string][]string{}
	for _, member := range MembersOf(doc) {
		carried[member] = s.Effective(member)
	}
	return carried
}

// causesOf returns, for each member that a plan changes, the merges that may have caused the change through an upstream
// output.
func (s Scope) causesOf(doc *changeset.Document) map[string][]string {
	causes := map[string][]string{}
	for _, member := range MembersOf(doc) {
		if slices.ContainsFunc(doc.EntriesOf(member), lineage.Changing) {
			for _, m := range lineage.Join(lineage.Causes(s.Range, member), lineage.Previewing(s.Range, member)) {
				causes[member] = append(causes[member], m.Commit)
			}
		}
	}
	return causes
}

// approvedFor reports whether a merge has a valid approval: on its pull request, or at a gate for each of the given
// members that has yet to apply it.
func (s Scope) approvedFor(commit string, members []string) bool {
	m := s.Record(commit)
	if m == nil {
		return false
	}
	if WhollyApproved(*m) && s.Approved(*m) {
		return true
	}
	if len(ApprovedAtGates(s.Span, s.AtGates, s.Merges[s.Position(commit)], members)) > 0 {
		return true
	}
	return s.Settled != nil && s.Settled(commit)
}

// ApprovedAtGates returns the users' approvals, given at gates after the merge, that approve merge m for the given
// roots. It checks only the roots that m affects and that have not applied it. It returns nil if there are none, or if
// one of them lacks approvals.
func ApprovedAtGates(s rootstate.Span, q rootstate.Quorum, m record.Merge, roots []string) (by rootstate.Votes) {
	for _, root := range lists.Among(lists.Union(slices.Clone(m.Changed), m.Feeds), roots) {
		if s.HasApplied(root, m.Commit) {
			continue
		}
		votes := s.Approving(q, AsIncluded(m), root)
		if len(votes) == 0 {
			return nil
		}
		by = append(by, votes...)
	}
	return by
}

// WhollyApproved reports whether a merge was recorded with an approval of everything that it changed.
func WhollyApproved(m record.Merge) bool {
	return m.Approved != nil && len(m.Uncovered) == 0 && len(Unapproved(m, true)) == 0
}

// ClearAuthors sets Cleared on each approved merge, so that its authors count as approvers at a later gate. It does not
// clear a user who wrote all of a member's unapplied merges (carried), or all merges that change the member through an
// output (causes), because nobody else would have seen that change.
func ClearAuthors(merges []cover.Included, carried, causes map[string][]string, approved func(commit string) bool) {
	barred := map[string][]string{} // by commit
	bar := func(some []cover.Included) {
		for _, m := range some {
			barred[m.Commit] = lists.Union(barred[m.Commit], commonAuthors(some))
		}
	}
	for member, commits := range carried {
		all := slices.DeleteFunc(slices.Clone(merges), func(m cover.Included) bool { return !slices.Contains(commits, m.Commit) })
		own := slices.DeleteFunc(slices.Clone(all), func(m cover.Included) bool { return !m.Changed(member) })
		if len(own) == 0 { // no merge edited the member itself
			own = all
		}
		bar(own)
		bar(slices.DeleteFunc(slices.Clone(merges), func(m cover.Included) bool { return !slices.Contains(causes[member], m.Commit) }))
	}
	for i, m := range merges {
		if others := lists.Without(m.Authors, barred[m.Commit]); len(carried) > 0 && len(others) > 0 && approved(m.Commit) {
			merges[i].Cleared = others
		}
	}
}

func commonAuthors(merges []cover.Included) []string {
	authors := merges[0].Authors
	for _, m := range merges {
		authors = lists.Among(authors, m.Authors)
	}
	return authors
}
