package report

import (
	"strings"

	"github.com/chant-bot/chant/engine/gate"
)

// WhyClosed returns the refusal and the message for a closed gate.
func WhyClosed(v gate.Verdict) (Refusal, string) {
	refusal, message := whyNoQuorum(v)
	if missing := gate.WhyMissing(v.Missing); len(v.Missing) > 0 && missing.Code != v.Code {
		message = strings.TrimSuffix(message, ".") + "; " + missing.Message
	}
	return refusal, message
}

func whyNoQuorum(v gate.Verdict) (Refusal, string) {
	switch v.Code {
	case gate.CodeNotApproved, gate.CodeTooFew, gate.CodeRevoked, gate.CodeOtherSources, gate.CodeNoSources, gate.CodeUnknownInputs, gate.CodeNoOwner, gate.CodeDenied:
		return NotApproved, v.Message
	case gate.CodeOtherDigest:
		return PlanChanged, v.Message
	case gate.CodeUnenforced:
		if len(v.Names) == 0 { // the cause is not a setting
			return NotApproved, v.Message
		}
		return NotApproved, NotEnforcedMessage(v.Names)
	case gate.CodeUnrecorded:
		return NotApproved, "No approval counts yet, so nothing was applied: " + v.Message + ". Then run the apply again."
	default:
		return NotAReviewer, NotAReviewerMessage(v.ByDigest.Refusals)
	}
}

// ApprovalOf converts a verdict for a report.
func ApprovalOf(v gate.Verdict) Approval {
	if v.Open {
		return Approval{Status: Approved, ApprovedBy: v.ApprovedBy()}
	}
	a := Approval{Status: Pending, Code: v.Code, Rejected: v.Rejected, Partial: gate.Names(v.Partial), Missing: v.Missing}
	if v.Code == gate.CodeOtherDigest {
		return a.ChangedSince(v.Basis)
	}
	return a
}

// ChangedSince marks the plan as changed since an approval. It does nothing for nil.
func (a Approval) ChangedSince(approval *gate.Record) Approval {
	if approval == nil {
		return a
	}
	a.Status = Changed
	if !approval.PlanDigest.IsZero() {
		a.Approved = new(approval.PlanDigest)
	}
	return a
}

// OrByMerge returns the approval state of an open pull request where merging counts as approving: approved, unless owners
// or waivers are missing.
func (a Approval) OrByMerge() Approval {
	switch {
	case a.Status == Approved:
		return a
	case len(a.Missing) > 0:
		return Approval{Status: Pending, Code: gate.WhyMissing(a.Missing).Code, Missing: a.Missing}
	}
	return Approval{Status: Approved, ApprovedBy: []string{gate.Nobody}}
}
