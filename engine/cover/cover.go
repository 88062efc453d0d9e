// Package cover decides whether a fresh plan may apply under approvals that were given for earlier plans. A member is
// covered if it has approved code, approved effects and eligible approvers. Start at [Decide]. Package gate decides
// whether an approval is valid in the first place.
//
// It uses these terms:
//
//   - A member is one root or step in a plan. An entry is its planned change to one resource.
//   - A [Side] is one of the two plans in a comparison. In the code, "then" is the approved one and "now" the fresh one.
//   - A member's source is the hash of the files and settings that it was planned from.
//   - Evidence is what chant stores beside a plan for this comparison, such as object IDs and hashes of hidden values.
//   - Effects are the changes to resources and outputs, and the Terraform actions, that a plan shows.
//   - A hole is a part that cannot be planned yet, such as a root that reads an unknown upstream output.
//   - An overlay has the planned values of upstream outputs, with which a root is planned before they are applied.
//   - A gate is a point where a run waits for an approval. A hold stops a root although it may be approved.
package cover

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Merge is an approved plan: that of a merged pull request, or one that waited at a gate.
type Merge struct {
	PR       int // 0 at a gate
	Commit   string
	Op, Gate string
	Digest   digest.Digest // what was approved
	// Revoked reports that the approval is not valid, and Invalid says why. A revoked approval covers nothing. Older
	// approvals are not used in its place, so that revoking can never allow more.
	Revoked bool
	Invalid string
	// AtGate marks a plan that was approved after the merge, at the gate of an earlier commit. If it does not cover a
	// member, older approvals are still tried.
	AtGate bool
	// Partial marks the approval of one person, which counts only towards a quorum.
	Partial bool
	// History explains, by member, a source that is not the approved one.
	History map[string]History
	// Held says, by member, why the member was stopped after this approval was given, as by a failure or a cancel.
	Held map[string]string
	// Lacks says by member which owner, waiver or approval of other code this plan lacks.
	Lacks map[string]string
	// Unwaived describes, by finding ID, the policy denials that lack a waiver. Unlike Lacks, they stop only a fresh plan
	// with the same denial.
	Unwaived map[string]string
	// Owners has, by member, those who approved as its owners. They need not be among the Approvers.
	Owners map[string][]string
	// Includes are the merges in this plan that have no valid approval of their own. Each must
	// be approved by a Quorum of the Approvers.
	Includes  []Included
	Approvers []string
	Quorum    int
	// Reviewers are the Approvers plus the authors who approved; see gate.Verdict. They are counted instead of
	// Approvers for a merge in Includes that is marked Deployed.
	Reviewers []string
	// Timestamp is the time of the approval. OnTopOf lists the earlier commits whose unapplied changes the plan also shows.
	Timestamp string
	OnTopOf   []string
	// Base is the commit of the branch that the plan was made on.
	Base string
	// Applied returns the plans of the merges that were unapplied when this plan was made on top of them.
	// It is called only if a member is otherwise uncovered, and may be nil.
	Applied func(member string) []Applied
	Side

	older []*Merge // older approved plans that count together with this one; see Sum
	// lapsed are the members that are in Lacks because an approval that this merge relied on is no longer valid.
	lapsed []string
}

// Included is a merge whose code has not run, and that is part of a later plan.
type Included struct {
	Name    string // such as #20
	Commit  string
	Authors []string
	Members []string // those whose inputs it changed; nil means any
	// Deployed reports that the merge had nothing to apply, so it counts as deployed although nobody approved it.
	Deployed bool
	// Cleared are the Authors who still count as approvers, because the merge has a valid approval of its own.
	Cleared []string
	// Needs identifies the owners and waivers that the merge's own plan needed; see gate.NeedKeys. It is nil if they are
	// not known.
	Needs []string
}

// Changed reports whether the merge changed a member.
func (i Included) Changed(member string) bool {
	return i.Members == nil || slices.Contains(i.Members, member)
}

// ApprovedBy reports whether at least quorum of the approvers, and at least one, did not write the merge. It is false
// while an author is unknown, because any approver could be that author.
func (i Included) ApprovedBy(approvers []string, quorum int) bool {
	outsiders := slices.DeleteFunc(slices.Clone(approvers), func(approver string) bool {
		same := func(author string) bool { return strings.EqualFold(author, approver) }
		return slices.ContainsFunc(i.Authors, same) && !slices.ContainsFunc(i.Cleared, same)
	})
	needed := max(1, quorum)
	if slices.Contains(i.Authors, UnknownPusher) && !slices.Contains(i.Cleared, UnknownPusher) {
		needed++ // one of them may be that person
	}
	return len(outsiders) >= needed && len(i.Unknown()) == 0
}

// Name identifies the approval in messages.
func (m *Merge) Name() string {
	if m.PR > 0 {
		return fmt.Sprintf("#%d", m.PR)
	}
	return m.Op + " " + m.Gate
}

// Decide returns a verdict for each member of the fresh plan. approved is newest first. nothing
// marks the members whose planner reports nothing to apply; see [Nothing].
//
// A member is compared with the newest merge that planned changes for it. A newer plan without
// changes only approves its code.
func Decide(approved []Merge, fresh Side, nothing map[string]bool) Report {
	plans, unreadable := byMember(approved)
	var report Report
	for _, m := range fresh.Doc.Members {
		v := Verdict{Status: NothingToDo}
		if !Nothing(fresh.Doc, m.Member, nothing[m.Member]) {
			v = decideMember(plans[m.Member], unreadable, fresh.plan(m.Member))
		}
		v.Member = m.Member
		report.Members = append(report.Members, v)
	}
	return report
}

// byMember lists the approved plans that include each member. It stops at the first merge whose plan cannot be read, and
// returns that merge too.
func byMember(approved []Merge) (plans map[string][]*Merge, unreadable *Merge) {
	plans = map[string][]*Merge{}
	for i := range approved {
		m := &approved[i]
		if m.Doc == nil && !m.AtGate {
			return plans, m
		}
		for _, planned := range cmp.Or(m.Doc, &changeset.Document{}).Members {
			plans[planned.Member] = append(plans[planned.Member], m)
		}
	}
	return plans, nil
}

func decideMember(approved []*Merge, unreadable *Merge, now memberPlan) Verdict {
	var newest Verdict
	var code *Merge // a newer approval with no changes and the fresh source
	for _, m := range approved {
		then := m.plan(now.Member.Member)
		v := m.judge(then, now, code)
		if v.Status == Covered {
			return v
		}
		if !m.AtGate && !then.idle() {
			return v // the newest merge with changes decides
		}
		if newest.Status == "" {
			newest = v
		}
		if code != nil || !then.idle() {
			continue
		}
		if m.objection(now.Member.Member).Status == "" && m.approvesSource(then, now) {
			code = m
		}
	}
	if unreadable != nil {
		return refuse(CodeUnreadable, "the plan approved in "+unreadable.Name()+" cannot be read")
	}
	return cmp.Or(newest, refuse(CodeNotApproved, "no approved merge since the last apply planned it"))
}

// judge compares a member with one approval. code, if not nil, is a newer approval of its source.
func (m *Merge) judge(then, now memberPlan, code *Merge) Verdict {
	if v := m.objection(now.Member.Member); v.Status != "" {
		return v
	}
	if reason := notComparable(then.Member, now.Member); reason != "" {
		return refuse(CodeIncomplete, reason)
	}
	if m.approvesSource(then, now) && m.otherDownload(then, now, nil) == "" {
		code = nil
	}
	if reason := m.otherCode(then, now, code); reason != "" {
		return refuse(CodeOtherCode, reason)
	}
	reason := m.effects(then, now)
	behind := reason != "" && m.effects(then, now, m.History[now.Member.Member].pending(now.Member.Member)...) == ""
	if reason != "" && !behind {
		return refuse(CodeOtherEffects, reason)
	}
	if v := m.unwaived(now, code); v.Status != "" {
		return v
	}
	// Check holds (stops after a failure or a cancel) last, because ending one does not help a member that is uncovered
	// anyway.
	for _, plan := range append([]*Merge{m}, m.older...) {
		if why := plan.Held[now.Member.Member]; why != "" {
			return refuse(CodeHeld, why)
		}
	}
	return Verdict{Status: Covered, By: m, CodeBy: code, Behind: behind}
}

// objection returns why the approval cannot be used for a member, or the zero Verdict.
func (m *Merge) objection(member string) Verdict {
	switch {
	case m.Revoked:
		return refuse(CodeInvalid, "the approval of "+m.Name()+" does not count: "+cmp.Or(m.Invalid, "it was revoked"))
	case slices.Contains(m.lapsed, member):
		return refuse(CodeInvalid, m.Lacks[member])
	case m.Lacks[member] != "":
		return refuse(CodeNoOwner, m.Lacks[member])
	}
	for _, other := range m.Includes {
		switch {
		case !other.Changed(member):
		case len(other.Unknown()) > 0:
			return refuse(CodeAuthor, other.whyUnknown())
		case other.Deployed && !other.ApprovedBy(m.Reviewers, m.Quorum):
			return refuse(CodeAuthor, fmt.Sprintf("the plan runs the unapproved code of %s, so it also needs an approval from someone who did not write that: not %s; the author of this change may give it", other.Name, strings.Join(other.Authors, ", ")))
		case !other.Deployed && !other.ApprovedBy(m.Approvers, m.Quorum):
			return refuse(CodeAuthor, fmt.Sprintf("the plan includes %s, which has no valid approval and needs one from someone who did not write it: not %s", other.Name, strings.Join(other.Authors, ", ")))
		}
	}
	return Verdict{}
}

// UnderApproval is like Decide, for a plan whose own digest was approved. shown is the sources hash in the approval, or ""
// if it has none.
func UnderApproval(fresh Side, shown string, nothing map[string]bool) Report {
	approved := fresh
	if !fresh.Has(shown) {
		approved.Sources = map[string]string{}
		for member := range fresh.Sources {
			approved.Sources[member] = shown // "" means an unknown source; any other text, a different one
		}
	}
	return ByApproved(approved, fresh, nothing)
}

// ByApproved is like Decide, for a single approved plan whose approval the caller has already checked.
func ByApproved(approved, fresh Side, nothing map[string]bool) Report {
	return decideOne(Merge{Side: approved}, fresh, nothing)
}

func decideOne(approved Merge, fresh Side, nothing map[string]bool) Report {
	report := Decide([]Merge{approved}, fresh, nothing)
	for i := range report.Members {
		v := &report.Members[i]
		v.By = nil
		if v.Code == CodeNotApproved {
			v.Reason = "the approved plan does not have it"
		}
	}
	return report
}

// PlanCoveredBy reports whether the approved plan covers one member of the fresh plan, and if not, why. A member that the
// fresh plan lacks is covered.
func PlanCoveredBy(approved, fresh Side, member string) (ok bool, reason string) {
	m, there := fresh.Doc.Member(member)
	if !there {
		return true, ""
	}
	only := *fresh.Doc
	only.Members = []changeset.Member{m}
	fresh.Doc = &only
	v := ByApproved(approved, fresh, nil).Members[0]
	return v.Status == Covered, v.Reason
}

// Nothing reports whether a member has nothing to apply. It needs the planning tool's own answer, because a plan that
// changes only outputs has no entries. Pass false for a member that waits for an upstream output.
func Nothing(doc *changeset.Document, member string, plannerSaysNothing bool) bool {
	m, ok := doc.Member(member)
	if !ok || !plannerSaysNothing {
		return false
	}
	planned := m.Status == changeset.Planned && m.PlanDigest != nil
	if !planned || m.Provisional || len(m.Holes) > 0 {
		return false
	}
	if len(doc.SideEffectsOf(member)) > 0 {
		return false
	}
	return !slices.ContainsFunc(doc.EntriesOf(member), changes)
}

// changes reports whether an entry needs an approval. Reads and no-ops need one only if they import.
func changes(e changeset.Entry) bool {
	if e.Importing {
		return true
	}
	return e.Action != changeset.Read && e.Action != changeset.NoOp
}
