package mergestatus

// This file says why a merge has not applied, and what ends that wait.

// Reason is the kind of a wait. Operators alert on these names, so they must not change.
type Reason string

// The reasons.
const (
	ReasonRecording     Reason = "recording"
	ReasonChecks        Reason = "checks"
	ReasonChecksFailed  Reason = "checks-failed"
	ReasonChecksMissing Reason = "checks-missing"
	ReasonApplying      Reason = "applying"
	ReasonInJob         Reason = "ci-job"
	ReasonApproval      Reason = "approval"
	ReasonDenied        Reason = "denied" // by a policy that nobody can waive
	ReasonFailed        Reason = "failed"
	ReasonFrozen        Reason = "frozen"
	ReasonUnread        Reason = "unread"
	ReasonEarlier       Reason = "earlier-environment"
	ReasonRewritten     Reason = "rewritten"
	ReasonDeclaration   Reason = "declaration"
	ReasonLedger        Reason = "ledger"
	ReasonPushRejected  Reason = "push-rejected"
	ReasonLease         Reason = "lease"
	ReasonJobFailing    Reason = "job-failing"
	ReasonNoWorker      Reason = "no-worker"
	ReasonUnknown       Reason = "unknown"
)

// Next is the kind of step that ends a wait.
type Next string

// The steps.
const (
	NextWait        Next = "wait"
	NextApprove     Next = "approve"
	NextRetry       Next = "retry"
	NextFix         Next = "fix"
	NextUnfreeze    Next = "unfreeze"
	NextPromote     Next = "promote"
	NextAskOperator Next = "ask-operator"
)

// Next returns the usual step for a reason.
func (r Reason) Next() Next {
	switch r {
	case ReasonApproval:
		return NextApprove
	case ReasonFailed, ReasonUnread:
		return NextRetry
	case ReasonFrozen:
		return NextUnfreeze
	case ReasonChecksFailed, ReasonChecksMissing, ReasonRewritten, ReasonDeclaration, ReasonDenied:
		return NextFix
	case ReasonLedger, ReasonPushRejected, ReasonJobFailing, ReasonNoWorker, ReasonUnknown:
		return NextAskOperator
	}
	return NextWait
}

// NeedsOperator reports whether the people on a pull request cannot end a wait by themselves.
func (r Reason) NeedsOperator() bool { return r.Next() == NextAskOperator }

// Wait is a reason in words. The zero value means that nothing is known to block a merge.
type Wait struct {
	Reason Reason
	// Failure reports that the wait does not end by itself.
	Failure bool
	// Description is one line for a status. Details is Markdown for the note, and has the next step.
	Description, Details string
}
