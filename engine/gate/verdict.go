package gate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
)

// Facts are everything that a gate is decided from.
type Facts struct {
	// Lines are the op's gate file, in file order.
	Lines []Record
	// Approvers needs the forge's data for the Candidates only.
	Approvers Approvers
	// MergedAt is the timestamp of the pull request's merge record. Later approvals do not count.
	MergedAt string

	// Plan is the plan to apply. Without Plan and Pull, the digest alone decides.
	Plan *Plan
	// Pull compares a pull request's plan with the Basis of a verdict on the digest alone. It
	// can let an approval of an earlier digest count.
	Pull *cover.Pull
}

// Rejection is an approval that does not count.
type Rejection struct {
	Approver string        `json:"approver"`
	Digest   digest.Digest `json:"digest"`

	Reason
}

// Verdict is the state of a gate for one plan. The zero value is closed.
type Verdict struct {
	// Reason says why the gate is closed. It is zero if the gate is open.
	Reason

	Open bool
	// Counted has one approval per person, newest first. All are for the same digest and sources.
	Counted []Record
	// Rejected has the gate's approvals that do not count.
	Rejected []Rejection
	// Basis is the approval that the plan is compared with: the newest eligible one of the
	// digest, or else of any digest. It is nil if there is none, or if a rule is not enforced.
	Basis *Record
	// Cover is the result of that comparison for Facts.Plan.
	Cover cover.Report
	// ByDigest is the decision before sources are compared. It never permits an apply.
	ByDigest Decision
}

// ApprovedBy returns the approvers that opened the gate: the newest, as one approval is enough.
func (v Verdict) ApprovedBy() []string {
	if !v.Open {
		return nil
	}
	return []string{v.Counted[0].ResolvedBy}
}

// Decide is the one rule for every gate. An approval counts if a person who may approve gave it
// after the last pending record or revocation, for the plan's digest and sources.
func Decide(q Query, f Facts) Verdict {
	var v Verdict
	var eligible []*Record
	var refused, revoked Reason // of the newest such approval
	d := q.undecided(f.Lines)
	for r, void := range q.approvals(f.Lines) {
		reason := void
		if void.Code == "" {
			reason = q.ineligible(*r, f)
			q.weigh(r, reason.Message, &d)
		}
		switch {
		case reason.Code == "":
			eligible = append(eligible, r)
			continue
		case q.matches(*r) && void.Code == "":
			refused = firstReason(refused, reason)
		case void.Code == CodeRevoked && (q.matches(*r) || len(v.Rejected) == 0):
			// The newest approval could have covered this plan even with another digest.
			revoked = firstReason(revoked, reason)
		}
		v.reject(*r, reason)
	}
	v.ByDigest = d
	mismatch := v.compare(q, f)
	v.count(q, eligible, mismatch)
	switch v.Open = len(v.Counted) > 0; {
	case v.Open:
	case d.Satisfied || len(d.Unenforced) > 0:
		v.Reason = mismatch
	default:
		v.Reason = firstReason(unrecorded(f.Approvers.Review), refused, mismatch, revoked, reasonf(CodeNotApproved, "not approved yet"))
	}
	return v
}

// Candidates returns the approvals whose approvers Decide checks.
func Candidates(q Query, f Facts) []Record {
	var out []Record
	for r, void := range q.approvals(f.Lines) {
		if void.Code == "" && f.inadmissible(*r).Code == "" {
			out = append(out, *r)
		}
	}
	return out
}

// inadmissible makes the checks that need no data from the forge.
func (f Facts) inadmissible(r Record) Reason {
	switch {
	case r.ResolvedBy == "":
		return reasonf(CodeAnonymous, "it names no approver")
	case r.ByAgent():
		return reasonf(CodeAgent, "%s approved as an agent; a person has to approve", r.ResolvedBy)
	case f.MergedAt != "" && r.Timestamp > f.MergedAt:
		return reasonf(CodeAfterMerge, "it was given after the merge")
	}
	return Reason{}
}

func (q Query) ineligible(r Record, f Facts) Reason {
	reason := firstReason(f.inadmissible(r), f.Approvers.checkRecord(r))
	if reason.Code == "" && q.Exclude != nil {
		if message := q.Exclude(r); message != "" {
			return Reason{Code: CodeExcluded, Message: message}
		}
	}
	return reason
}

// compare sets Basis and Cover, and returns why the basis does not approve the plan.
func (v *Verdict) compare(q Query, f Facts) (reason Reason) {
	d := v.ByDigest
	if len(d.Unenforced) > 0 {
		return reasonf(CodeUnenforced, "this version does not enforce: %s", strings.Join(d.Unenforced, "; ")).about(d.Unenforced...)
	}
	switch v.Basis = cmp.Or(d.Record, d.Mismatch); {
	case v.Basis == nil, f.Pull != nil && f.Pull.Counts():
	case !d.Satisfied:
		reason = q.otherDigest(*v.Basis)
	case f.Pull != nil:
		reason = otherSources(*v.Basis)
	case f.Plan != nil:
		v.Cover, reason = f.Plan.Check(*v.Basis)
	}
	return reason
}

// count sorts the eligible approvals into Counted and Rejected. Only approvals of what the basis
// approved are counted, so people who saw different code never add up.
func (v *Verdict) count(q Query, eligible []*Record, mismatch Reason) {
	for _, r := range eligible {
		switch other := v.Basis != nil && !sameSubject(*r, *v.Basis); {
		case other && !q.matches(*r):
			v.reject(*r, q.otherDigest(*r))
		case other:
			v.reject(*r, reasonf(CodeSuperseded, "a newer approval of this digest is for other sources"))
		case mismatch.Code != "":
			v.reject(*r, mismatch)
		case !slices.ContainsFunc(v.Counted, func(c Record) bool { return canonical(c.ResolvedBy) == canonical(r.ResolvedBy) }):
			v.Counted = append(v.Counted, *r)
		}
	}
}

// sameSubject reports whether two approvals are for the same digest and sources. Without a
// hash, the planned commits identify the sources.
func sameSubject(a, b Record) bool {
	sameDigest := a.PlanDigest == b.PlanDigest || digest.Same(a.PlanDigest, b.PlanDigest)
	return sameDigest && a.Sources == b.Sources && (a.Sources != "" || a.Head == b.Head && a.Base == b.Base)
}

func (v *Verdict) reject(r Record, reason Reason) {
	v.Rejected = append(v.Rejected, Rejection{Approver: r.ResolvedBy, Digest: r.PlanDigest, Reason: reason})
}

func (q Query) otherDigest(r Record) Reason {
	return reasonf(CodeOtherDigest, "the plan changed after it was approved: approved %s, planned now %s", r.PlanDigest, q.Digest)
}

func firstReason(reasons ...Reason) Reason {
	for _, r := range reasons {
		if r.Code != "" {
			return r
		}
	}
	return Reason{}
}
