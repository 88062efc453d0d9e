package gate

import "fmt"

// Code says why a gate is closed or why an approval does not count. Codes appear in JSON
// output and never change.
type Code string

// Codes about the gate and the plan.
const (
	CodeNotApproved   Code = "not-approved"
	CodeUnenforced    Code = "unenforced-rule"
	CodeOtherDigest   Code = "other-digest"
	CodeOtherSources  Code = "other-sources"
	CodeNoSources     Code = "no-sources"
	CodeUnknownInputs Code = "unknown-inputs"
	CodeRevoked       Code = "revoked"
	CodeSuperseded    Code = "superseded"
	CodeTooFew        Code = "too-few-approvals"
	CodeNoOwner       Code = "missing-owner"
	CodeDenied        Code = "denied"
)

// Codes about the approver.
const (
	CodeAnonymous       Code = "anonymous"
	CodeAgent           Code = "agent"
	CodeAfterMerge      Code = "after-merge"
	CodeUnknownAccount  Code = "unknown-account"
	CodeNoPermission    Code = "no-write-permission"
	CodeNotListed       Code = "not-listed"
	CodeAuthor          Code = "author"
	CodeUnknownAuthor   Code = "unknown-author"
	CodeUnrecorded      Code = "unrecorded-merge"
	CodeNoReview        Code = "no-review"
	CodeReviewWithdrawn Code = "review-withdrawn"
	CodeReviewUnchecked Code = "review-unchecked"
	CodeUnidentified    Code = "principal-unidentified"
	CodeUnsigned        Code = "unsigned"
	CodeBadSignature    Code = "bad-signature"
	CodeUnknownSigner   Code = "unknown-signer"
	CodeSignerClass     Code = "signer-class"
	CodeUnconfirmed     Code = "unconfirmed"
	CodeByMerge         Code = "by-merge"
	CodeExcluded        Code = "excluded" // by Query.Exclude
)

// Reason is a code with its explanation. The zero value means that there is no objection.
type Reason struct {
	Code    Code   `json:"reasonCode"`
	Message string `json:"reason"`
	// Names are the approvers, authors, commits, settings or members that the reason is about.
	Names []string `json:"-"`
}

func reasonf(code Code, format string, args ...any) Reason {
	return Reason{Code: code, Message: fmt.Sprintf(format, args...)}
}

func (r Reason) about(names ...string) Reason {
	r.Names = names
	return r
}
