// Package waiting says why a merge has not applied, and what ends that wait. It does no I/O.
package waiting

import ()

// Reason is the kind of a wait. Operators alert on these names, so they must not change.
type Reason string

// The reasons.
const (
	Recording     Reason = "recording"
	Checks        Reason = "checks"
	ChecksFailed  Reason = "checks-failed"
	ChecksMissing Reason = "checks-missing"
	Applying      Reason = "applying"
	InJob         Reason = "ci-job"
	Approval      Reason = "approval"
	Failed        Reason = "failed"
	Frozen        Reason = "frozen"
	Unread        Reason = "unread"
	Earlier       Reason = "earlier-environment"
	Rewritten     Reason = "rewritten"
	Declaration   Reason = "declaration"
	Ledger        Reason = "ledger"
	PushRejected  Reason = "push-rejected"
	Lease         Reason = "lease"
	JobFailing    Reason = "job-failing"
	NoWorker      Reason = "no-worker"
	Unknown       Reason = "unknown"
)

// Next is the kind of step that ends a wait.
type Next string

// The steps.
const (
	Await       Next = "wait"
	Approve     Next = "approve"
	Retry       Next = "retry"
	Fix         Next = "fix"
	Unfreeze    Next = "unfreeze"
	Promote     Next = "promote"
	AskOperator Next = "ask-operator"
)

// Next returns the usual step for a reason.
func (r Reason) Next() Next {
	switch r {
	case Approval:
		return Approve
	case Failed, Unread:
		return Retry
	case Frozen:
		return Unfreeze
	case ChecksFailed, ChecksMissing, Rewritten, Declaration:
		return Fix
	case Ledger, PushRejected, JobFailing, NoWorker, Unknown:
		return AskOperator
	}
	return Await
}

// NeedsOperator reports whether the people on a pull request cannot end a wait by themselves.
func (r Reason) NeedsOperator() bool { return r.Next() == AskOperator }

// Wait is a reason in words. The zero value means that nothing is known to block a merge.
type Wait struct {
	Reason Reason
	// Failure reports that the wait does not end by itself.
	Failure bool
	// Description is one line for a status. Details is Markdown for the note, and has the next step.
	Description, Details string
}
