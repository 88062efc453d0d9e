package cover

import "slices"

// Status says whether a member may apply without an approval of its own.
type Status string

// The verdicts on a member.
const (
	Covered     Status = "covered"
	Uncovered   Status = "uncovered"
	NothingToDo Status = "nothing"
)

// Code says why a member is uncovered. Codes appear in JSON output and never change.
type Code string

// The reasons why a member is uncovered.
const (
	CodeNotApproved  Code = "not-approved"
	CodeUnreadable   Code = "unreadable-approval"
	CodeInvalid      Code = "invalid-approval"
	CodeHeld         Code = "held"
	CodeAuthor       Code = "author"
	CodeIncomplete   Code = "incomplete-plan"
	CodeOtherCode    Code = "other-code"
	CodeOtherEffects Code = "other-effects"
	CodeNoOwner      Code = "missing-owner"
	CodeDenied       Code = "denied"
)

// Verdict is one member's coverage.
type Verdict struct {
	Member string
	Status Status
	// By is the approval that covers the member. CodeBy is a newer approval, if that is needed for the member's code.
	By, CodeBy *Merge
	// Behind reports that the member is covered only once pending changes have been applied.
	Behind bool
	// Code and Reason say why the member is uncovered.
	Code   Code
	Reason string
}

func refuse(code Code, reason string) Verdict {
	return Verdict{Status: Uncovered, Code: code, Reason: reason}
}

// BySource reports whether a member is uncovered because its code is not the approved one.
func (v Verdict) BySource() bool { return v.Code == CodeOtherCode }

// Report is the coverage of every member of a plan, in the plan's order.
type Report struct {
	Members []Verdict
	// Also has, by member, the older approvals that add up with its verdict's; see [Sum].
	Also map[string][]*Merge
}

// Uncovered are the members that need an approval of their own.
func (r Report) Uncovered() []Verdict {
	return slices.DeleteFunc(slices.Clone(r.Members), func(v Verdict) bool { return v.Status != Uncovered })
}

// Complete reports that every member is covered or has nothing to do.
func (r Report) Complete() bool { return len(r.Uncovered()) == 0 }

// WithoutHoles drops the members that wait for an upstream output, if another member has changes that may supply it.
// Otherwise they remain, and keep the report incomplete.
func (r Report) WithoutHoles(isHole func(member string) bool) Report {
	rest := slices.DeleteFunc(slices.Clone(r.Members), func(v Verdict) bool { return isHole(v.Member) })
	if !slices.ContainsFunc(rest, func(v Verdict) bool { return v.Status != NothingToDo }) {
		return r
	}
	return Report{Members: rest}
}
