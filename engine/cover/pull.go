package cover

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// History explains why a member's source is not the one that was approved.
type History struct {
	// OwnChangesApproved reports that the pull request changes the member's inputs exactly
	// as it did in the approved plan.
	OwnChangesApproved bool
	// Others are the changes that the base branch made to those inputs since that plan.
	Others []Other
}

// Other is a change that the base branch made to a member's inputs after the pull request was approved.
type Other struct {
	// Approved is the plan of a valid approval of this code for the member and environment,
	// or nil. Having had nothing to apply is no approval.
	Approved *changeset.Document
	// Evidence is the member's evidence in the Approved plan, if it has any.
	Evidence *terraform.Evidence
	// Pending reports that the change was still unapplied when the pull request was planned again, so the new plan may
	// include it.
	Pending bool
}

// AllApproved reports whether the member's source differs from the approved one only by code that has an approval.
func (h History) AllApproved() bool {
	return h.OwnChangesApproved && !slices.ContainsFunc(h.Others, func(o Other) bool { return o.Approved == nil })
}

// downloads returns the modules and providers in the approved plans of h.Others. An approval without evidence is taken to
// have those that the code pins.
func (h History) downloads(now memberPlan) (all []terraform.Download) {
	for _, o := range h.Others {
		if o.Evidence != nil {
			all = append(all, o.Evidence.Downloads...)
		} else {
			all = append(all, terraform.OnlyPinned(now.downloads())...)
		}
	}
	return all
}

// pending returns the approved plans of the changes that apply before this one.
func (h History) pending(member string) (plans []memberPlan) {
	for _, o := range h.Others {
		if o.Pending && o.Approved != nil {
			part, _ := partOf(o.Approved, member)
			plans = append(plans, memberPlan{Part: part, evidence: o.Evidence})
		}
	}
	return plans
}

// Pull says how far the approval of a pull request covers a later plan of it.
type Pull struct {
	Report

	// Sources has, by member, the later plan's sources that count as approved.
	Sources map[string]string
	// Downloads has, by member, the later plan's modules and providers that only other approvals had.
	Downloads map[string][]terraform.Download
	// Behind lists the members that are covered only once pending changes have been applied.
	Behind []string
	// Joint reports that the plan includes unapproved merges.
	Joint bool
}

// Counts reports whether the approval still holds if the pull request is merged with the later plan. The apply still
// compares its own plan with the approved one.
func (p Pull) Counts() bool {
	if !p.Complete() {
		return false
	}
	return len(p.Sources) > 0 || p.coversAny()
}

func (p Pull) coversAny() bool {
	return slices.ContainsFunc(p.Members, func(v Verdict) bool { return v.Status == Covered })
}

// CoveredPart leaves out the uncovered members, unless no member is covered.
func (p Pull) CoveredPart() Pull {
	if !p.coversAny() {
		return p
	}
	p.Sources = maps.Clone(p.Sources)
	p.Downloads = maps.Clone(p.Downloads)
	for _, v := range p.Uncovered() {
		delete(p.Sources, v.Member)
		delete(p.Downloads, v.Member)
	}
	p.Members = slices.DeleteFunc(slices.Clone(p.Members), func(v Verdict) bool { return v.Status == Uncovered })
	return p
}

// ForPull is like Decide, for a later plan of an approved pull request. Members that wait for an upstream output get no
// verdict, because they are approved during the apply.
func ForPull(approved Merge, fresh Side, nothing map[string]bool) Pull {
	p := Pull{Sources: map[string]string{}, Downloads: map[string][]terraform.Download{}, Joint: len(approved.Includes) > 0}
	for _, v := range decideOne(approved, fresh, nothing).Members {
		then := approved.plan(v.Member)
		now := fresh.plan(v.Member)
		if then.Member.Member != "" && approved.Lacks[v.Member] == "" && approved.approvesSource(then, now) {
			p.Sources[v.Member] = now.source
			for _, d := range approved.History[v.Member].downloads(now) {
				if slices.Contains(now.downloads(), d) && !slices.Contains(slices.Concat(then.downloads(), p.Downloads[v.Member]), d) {
					p.Downloads[v.Member] = append(p.Downloads[v.Member], d)
				}
			}
		}
		if v.Behind {
			p.Behind = append(p.Behind, v.Member)
		}
		if !now.Member.ReadsUnknown() && !now.fillsHoleOf(then) {
			p.Members = append(p.Members, v)
		}
	}
	return p
}

// OtherSources lists the members of both plans whose sources differ.
func OtherSources(approved, fresh Side) []string {
	var names []string
	for _, m := range fresh.Doc.Members {
		if _, planned := approved.Doc.Member(m.Member); planned && !sameSource(approved.plan(m.Member), fresh.plan(m.Member)) {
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

// LoseReliance records that the approval of op, another pull request or commit, is no longer valid. This merge relied
// on it for code that its own plan did not show. Only the members whose merged source differs from the shown one lose
// their approval.
func (m *Merge) LoseReliance(op string, shown, merged map[string]string) {
	lacks := map[string]string{}
	maps.Copy(lacks, m.Lacks)
	for member, source := range merged {
		if source != shown[member] {
			lacks[member] = fmt.Sprintf("#%d was approved without the code of %s, whose own approval is no longer valid", m.PR, op)
			m.lapsed = append(m.lapsed, member)
		}
	}
	m.Lacks = lacks
}
