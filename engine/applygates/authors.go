package applygates

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// UnresolvedAuthor is the prefix, in a list of principals, of an email address that belongs to no known account.
const UnresolvedAuthor = cover.UnknownAuthor

// AuthorsRule returns a review rule that excludes the authors, and requires no review on the forge.
func AuthorsRule(authors []string) *gate.ReviewRule {
	rule := &gate.ReviewRule{}
	for _, a := range authors {
		if email, unresolved := strings.CutPrefix(a, UnresolvedAuthor); unresolved {
			rule.Unresolved = append(rule.Unresolved, email)
		} else {
			rule.Authors = append(rule.Authors, a)
		}
	}
	if slices.Contains(authors, cover.UnknownPusher) {
		rule.Merges = []cover.Included{{Name: "a direct push", Authors: []string{cover.UnknownPusher}}}
	}
	return rule
}

// AsIncluded describes a merge as a part of a later plan.
func AsIncluded(m record.Merge) cover.Included {
	return cover.Included{Name: rootstate.MergeName(m), Commit: m.Commit, Authors: m.Authors, Members: m.Changed, Needs: m.Needs}
}

// FoundApproved reports whether an apply found the approval of a merge still valid.
func FoundApproved(r report.Report, m record.Merge) bool {
	return r.Green != nil && slices.ContainsFunc(r.Green.Merges, func(row report.Merge) bool { return row.Commit == m.Commit && row.Approved != nil })
}

// FoundAtGates reports whether an apply found that a merge without an approval of its own was approved at an earlier
// commit's gates.
func FoundAtGates(r report.Report, commit string) bool {
	return r.Green != nil && slices.ContainsFunc(r.Green.Merges, func(row report.Merge) bool {
		return row.Commit == commit && row.Approved == nil && len(row.ApprovedBy) > 0
	})
}

// Unapproved returns the merge, limited to the roots that it affects without a valid approval, or nil if there are
// none. valid says whether the approval in its record is still valid.
func Unapproved(m record.Merge, valid bool) []cover.Included {
	in := AsIncluded(m)
	in.Members = slices.DeleteFunc(slices.Clone(m.Changed), func(member string) bool {
		return m.SameCode[member].After != "" || slices.Contains(m.Reviewed, member)
	})
	if len(in.Members) > 0 {
		in.Members = lists.Union(in.Members, m.Feeds)
	}
	in.Members = slices.DeleteFunc(in.Members, func(member string) bool { return valid && m.ApprovedSources[member] != "" })
	if m.Status == string(report.Nothing) {
		return nil
	}
	// A record that lists no changed roots may have changed any of them.
	rootsKnown := valid || len(m.Changed) > 0
	if len(in.Members) == 0 && rootsKnown {
		return nil
	}
	return []cover.Included{in}
}

// WithReaders extends unapproved, a result of Unapproved, with readers: the roots that read an output which merge m
// changes. The merge's approval does not cover the effect on those roots.
func WithReaders(unapproved []cover.Included, m record.Merge, readers []string) []cover.Included {
	if len(readers) == 0 {
		return unapproved
	}
	in := AsIncluded(m)
	in.Members = readers
	if len(unapproved) > 0 {
		in.Members = lists.Union(slices.Clone(unapproved[0].Members), readers)
	}
	return []cover.Included{in}
}
