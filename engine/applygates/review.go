package applygates

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Review returns the review rule of the named gate, or nil. doc is the plan at the gate, or nil for all members. If
// afterReview is true, an approver also needs an approving review on one of the ReviewedPulls.
func (s Scope) Review(name string, doc *changeset.Document) (rule *gate.ReviewRule, afterReview bool) {
	if !s.ReviewRules {
		return nil, false
	}
	kind := s.KindOf(name)
	rule = s.WholeRule()
	if rule != nil && s.ByRoot() {
		rule = s.RootsRule(doc)
		if kind.OfFirstPlan() { // a later round applies all its members together
			rule.Carried = s.carriedBy(doc)
		}
	}
	if unreviewed, _ := s.StillUnapproved(s.AtGates, s.UnreviewedIn(s.running(doc))); len(unreviewed) > 0 {
		rule = cmp.Or(rule, &gate.ReviewRule{})
		rule.Unreviewed = unreviewed
	}
	return rule, rule != nil && s.NeedsReview(kind)
}

// NeedsReview reports whether, under the review rule, a gate counts only the reviewers of a pull request.
func (s Scope) NeedsReview(kind Kind) bool {
	if s.Path == rootstate.Correction || kind.OfFirstPlan() {
		return false
	}
	exempt := s.ByRoot() && kind == Round
	return !exempt
}

// WholeRule returns the review rule that excludes the authors of all merges, or nil if the setting is off. While a
// merge has no record, its authors are unknown and no approval counts. A correction excludes only the user who asked
// for it.
func (s Scope) WholeRule() *gate.ReviewRule {
	switch {
	case !s.ReviewRules:
		return nil
	case s.Repair != nil:
		return AuthorsRule(lists.Union([]string{s.Repair.By}, s.Requester))
	case s.Path == rootstate.Correction:
		return nil
	}
	var authors []string
	recorded := map[string]bool{}
	for _, m := range s.Records {
		if !s.isCancelled(m, nil) {
			authors = append(authors, m.Authors...)
		}
		recorded[m.Commit] = true
	}
	rule := AuthorsRule(authors)
	for _, m := range s.Merges {
		if !recorded[m.Commit] {
			rule.Unrecorded = append(rule.Unrecorded, project.Short(m.Commit))
		}
	}
	return rule
}

// RootsRule is WholeRule for an environment whose roots apply separately. It looks only at the merges that the members
// of doc (all, if doc is nil) have yet to apply, and excludes only a person who wrote all of them.
func (s Scope) RootsRule(doc *changeset.Document) *gate.ReviewRule {
	rule := &gate.ReviewRule{}
	for _, m := range s.Merges {
		unrelated := doc != nil && !s.Carries(m, MembersOf(doc)...)
		if unrelated || s.isCancelled(m, doc) {
			continue
		}
		if m.Status == "" {
			rule.Unrecorded = append(rule.Unrecorded, project.Short(m.Commit))
			continue
		}
		own := AuthorsRule(m.Authors)
		if len(rule.Merges) == 0 {
			rule.Authors = own.Authors
		} else {
			rule.Authors = lists.Among(rule.Authors, own.Authors)
		}
		rule.Merges = append(rule.Merges, AsIncluded(m))
		rule.Unresolved = lists.Union(rule.Unresolved, own.Unresolved)
	}
	if s.Approved != nil && len(rule.Merges) > 1 {
		ClearAuthors(rule.Merges, s.carriedBy(doc), s.causesOf(doc), func(commit string) bool { return s.approvedFor(commit, MembersOf(doc)) })
	}
	return rule
}

// QuorumRule returns the review rule that applies when approvals of different plans are added up for member m, or nil
// if the setting is off. If all roots apply together, it excludes the authors of every merge in the plan.
func (s Scope) QuorumRule(doc *changeset.Document, m changeset.Member) *gate.ReviewRule {
	if !s.ReviewRules {
		return nil
	}
	if s.ByRoot() {
		doc = new(*doc)
		doc.Members = []changeset.Member{m}
	}
	rule := s.RootsRule(doc)
	if !s.ByRoot() {
		for _, merge := range rule.Merges {
			rule.Authors = lists.Union(rule.Authors, merge.Authors)
		}
	}
	rule.Unreviewed, _ = s.StillUnapproved(s.AtGates, s.UnreviewedIn([]string{m.Member}))
	return rule
}

// isCancelled reports whether an exact revert takes a merge out of a plan, or out of all members if doc is nil.
func (s Scope) isCancelled(m record.Merge, doc *changeset.Document) bool {
	if !slices.ContainsFunc(m.Changed, func(root string) bool { return s.Cancels(m.Commit, root) }) {
		return false
	}
	if doc == nil {
		return s.Cancelled(m, "") && !slices.Contains(s.Effective(m.Changed...), m.Commit)
	}
	return !slices.Contains(s.Effective(MembersOf(doc)...), m.Commit)
}

// ReviewedPulls returns the approved pull requests that planned a member of doc, or all if doc is nil.
func (s Scope) ReviewedPulls(doc *changeset.Document) (numbers []int) {
	for _, m := range s.Records {
		planned := func(c changeset.Member) bool { return m.Sources[c.Member] != "" }
		if m.Approved == nil {
			continue
		}
		if doc == nil || slices.ContainsFunc(doc.Members, planned) {
			numbers = append(numbers, *m.PR)
		}
	}
	return numbers
}

// UnreviewedIn returns the merges that the given members, or all if members is nil, have deployed without an approval.
func (s Scope) UnreviewedIn(members []string) []cover.Included {
	if s.Path == rootstate.Correction {
		s.Commits = nil // a drift correction's commit is already deployed
	}
	return s.Unreviewed(s.Idle, members)
}

// running returns the members of a plan that may have changes, or nil for a nil plan.
func (s Scope) running(doc *changeset.Document) []string {
	if s.Unchanged == nil {
		return MembersOf(doc)
	}
	unchanged := s.Unchanged()
	return slices.DeleteFunc(MembersOf(doc), func(name string) bool { return unchanged[name] && cover.Nothing(doc, name, true) })
}

// UnreviewedRow returns the report's row for a merge that was deployed without an approval. idle has, by root, the
// merges that left its plan empty.
func UnreviewedRow(m cover.Included, idle map[string]record.Idle) report.Unreviewed {
	adopts := func(root string) bool {
		return slices.ContainsFunc(idle[root].Merges, func(own record.IdleMerge) bool { return own.Commit == m.Commit && own.Adopted })
	}
	return report.Unreviewed{Name: m.Name, Commit: m.Commit, Members: m.Members, Adopted: slices.ContainsFunc(m.Members, adopts)}
}

// Running returns the members whose code a plan runs, or nil for a nil plan. nothing marks those without changes. The
// members of a group share a digest and apply together, so a change in one runs the code of all.
func Running(doc *changeset.Document, nothing map[string]bool) []string {
	if doc == nil {
		return nil
	}
	changing := map[digest.Digest]bool{}
	for _, m := range doc.Members {
		if m.PlanDigest != nil && !nothing[m.Member] {
			changing[*m.PlanDigest] = true
		}
	}
	running := []string{}
	for _, m := range doc.Members {
		groupChanges := m.PlanDigest != nil && changing[*m.PlanDigest]
		if !nothing[m.Member] || groupChanges {
			running = append(running, m.Member)
		}
	}
	return running
}
