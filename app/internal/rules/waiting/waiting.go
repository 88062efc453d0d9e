// Package waiting says why a merge has not applied, and what ends that wait. It does no I/O.
package waiting

import (
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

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

// NeedsOperator reports whether the people on a pull request cannot end a wait by themselves.
func (r Reason) NeedsOperator() bool {
	return slices.Contains([]Reason{Ledger, PushRejected, JobFailing, NoWorker, Unknown}, r)
}

// Wait is a reason in words. The zero value means that nothing is known to block a merge.
type Wait struct {
	Reason Reason
	// Failure reports that the wait does not end by itself.
	Failure bool
	// Description is one line for a status. Details is Markdown for the note, and has the next step.
	Description, Details string
}

// Run is the facts about the apply that includes a merge.
type Run struct {
	Running, Failed, Asks bool
	// Stops are the causes for which its roots stopped.
	Stops []record.Cause
}

// Reason returns the cause that a person has to deal with first.
func (r Run) Reason() Reason {
	switch {
	case r.Running:
		return Applying
	case r.Asks:
		return Approval
	case r.Failed:
		return Failed
	case slices.Contains(r.Stops, record.Frozen):
		return Frozen
	case slices.Contains(r.Stops, record.After):
		return Earlier
	case slices.Contains(r.Stops, record.Reverted):
		return Checks
	case slices.Contains(r.Stops, record.Applying), slices.Contains(r.Stops, record.Queued):
		return Applying
	case len(r.Stops) == 0, slices.Contains(r.Stops, record.NotApproved), slices.Contains(r.Stops, record.ReadChanged):
		return Approval
	}
	return Failed
}
