package cover

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
)

// History explains why a member's source is not the one that was approved.
type History struct {
	// OwnChangesApproved reports that the pull request changes the member's inputs exactly
	// as it did in the approved plan.
	OwnChangesApproved bool
	// Others are the changes that the base branch made to those inputs since that plan.
	Others []Other
}

// Other is one change on the base branch.
type Other struct {
	// Approved is the plan of a valid approval of this code for the member and environment,
	// or nil. Having had nothing to apply is no approval.
	Approved *changeset.Document
	// Pending reports that the change was not applied when the later plan began, which may include it.
	Pending bool
}

// AllApproved reports whether the source differs by approved code only.
func (h History) AllApproved() bool {
	return h.OwnChangesApproved && !slices.ContainsFunc(h.Others, func(o Other) bool { return o.Approved == nil })
}

// Pull is how an approval of a pull request relates to a later plan of it.
type Pull struct {
	Report

	// Sources are those of the later plan that count as approved, by member.
	Sources map[string]string
	// Behind lists the members that are covered only once pending changes have been applied.
	Behind []string
}

// Counts reports whether the approval is recorded with a merge that has the later plan.
// The apply still compares its own plan with the approved one.
func (p Pull) Counts() bool { return p.Complete() && (len(p.Sources) > 0 || p.coversAny()) }

func (p Pull) coversAny() bool {
	return slices.ContainsFunc(p.Members, func(v Verdict) bool { return v.Status == Covered })
}

// ByPull compares a later plan of a pull request with the approved one. Members that wait for
// a value get no verdict, because a round decides them.
func ByPull(approved, fresh Side, nothing map[string]bool, history map[string]History) Pull {
	p := Pull{Sources: map[string]string{}}
	for _, m := range fresh.Doc.Members {
		if _, planned := approved.Doc.Member(m.Member); planned && (sameSource(approved, fresh, m.Member) || history[m.Member].AllApproved()) {
			p.Sources[m.Member] = fresh.Sources[m.Member]
		}
	}
	approved = approved.WithSources(p.Sources)
	for _, m := range fresh.Doc.Members {
		if m.ReadsUnknown() {
			continue
		}
		v := Verdict{Member: m.Member, Status: Covered}
		switch ok, reason := PlanCoveredBy(approved, fresh, m.Member); {
		case ok:
		case Nothing(fresh.Doc, m.Member, nothing[m.Member]):
			v.Status = NothingToDo
		case coveredBehind(approved.Doc, fresh.Doc, m.Member, history[m.Member]):
			p.Behind = append(p.Behind, m.Member)
		default:
			v.Status, v.Reason = Uncovered, reason
		}
		p.Members = append(p.Members, v)
	}
	return p
}

// coveredBehind reports whether a plan is covered apart from what pending changes will apply.
func coveredBehind(approved, fresh *changeset.Document, member string, h History) bool {
	then, planned := partOf(approved, member)
	now, _ := partOf(fresh, member)
	if !planned || !h.AllApproved() || notComparable(then.Member, now.Member) != "" {
		return false
	}
	all := len(now.Entries)
	for _, o := range h.Others {
		theirs := map[string][]changeset.Entry{}
		for _, e := range o.Approved.EntriesOf(member) {
			theirs[e.Address] = append(theirs[e.Address], e)
		}
		now.Entries = slices.DeleteFunc(slices.Clone(now.Entries), func(e changeset.Entry) bool {
			return o.Pending && changes(e) && uncoveredEntry(theirs[e.Address], []changeset.Entry{e}) == ""
		})
	}
	return len(now.Entries) < all && ofOneSource(then, now) == ""
}

// WithSources returns the side as if some members had been planned from other sources.
func (s Side) WithSources(sources map[string]string) Side {
	merged := make(map[string]string, len(s.Sources))
	maps.Copy(merged, s.Sources)
	maps.Copy(merged, sources)
	s.Sources = merged
	return s
}

// OtherSources lists the members of both plans whose sources differ.
func OtherSources(approved, fresh Side) []string {
	var names []string
	for _, m := range fresh.Doc.Members {
		if _, planned := approved.Doc.Member(m.Member); planned && !sameSource(approved, fresh, m.Member) {
			names = append(names, m.Member)
		}
	}
	return names
}

// Shows reports whether doc, which may be nil, has a complete plan of a member.
func Shows(doc *changeset.Document, member string) bool {
	if doc == nil {
		return false
	}
	m, planned := doc.Member(member)
	return planned && notComparable(m, m) == ""
}

// LostRelianceReason explains Merge.LostReliance.
func LostRelianceReason(pr int, op string) string {
	return fmt.Sprintf("#%d was approved without the code of %s, whose own approval is no longer valid", pr, op)
}

// BySource reports whether a member is uncovered because its source is not the approved one.
func (v Verdict) BySource() bool { return strings.HasPrefix(v.Reason, otherSourceNote) }
