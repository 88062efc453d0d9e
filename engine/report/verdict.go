package report

import "github.com/chant-bot/chant/engine/gate"

// WhyClosed returns the refusal and the message for a closed gate.
func WhyClosed(v gate.Verdict) (Refusal, string) {
	switch v.Code {
	case gate.CodeNotApproved, gate.CodeTooFew, gate.CodeRevoked, gate.CodeOtherSources, gate.CodeNoSources, gate.CodeUnknownInputs:
		return NotApproved, v.Message
	case gate.CodeOtherDigest:
		return PlanChanged, v.Message
	case gate.CodeUnenforced:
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
	a := Approval{Status: Pending, Code: v.Code, Rejected: v.Rejected, Partial: gate.Names(v.Partial)}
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
	if a.Status = Changed; !approval.PlanDigest.IsZero() {
		a.Approved = new(approval.PlanDigest)
	}
	return a
}
