package gate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// Facts are everything that a gate is decided from.
type Facts struct {
	// Lines are the records in the op's gate file, in file order.
	Lines []Record
	// Approvers needs the forge's data only for the users that [Candidates] returns.
	Approvers Approvers
	// MergedAt is the timestamp of the pull request's merge record. Later approvals do not count.
	MergedAt string
	// SignedWith returns the fingerprint of the key that validly signed an approval, or "". If it is
	// nil, no signature is valid.
	SignedWith func(Record) string
	// Confirmed reports whether the forge has confirmed who gave an approval. It is nil where every name is trusted, as on
	// the command line.
	Confirmed func(Record) bool
	// Sources is set to check an earlier decision again: approvals of other sources do not count.
	Sources string

	// Plan is the plan to apply. Without Plan and Pull, the digest alone decides.
	Plan *Plan
	// Pull compares a pull request's current plan with its approved plan, and can let an approval of an earlier digest
	// count. The approved plan is the Verdict.Basis from a first call of Decide, on the digest alone.
	Pull   *cover.Pull
	Owners Owners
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
	// Reviewers has the names in Counted, plus the users who approved the same plan but are authors or gave no review.
	Reviewers []string
	// Partial has the approvals of the plan at a closed gate that needs more of them.
	Partial []Record
	// Rejected has the gate's approvals that do not count.
	Rejected []Rejection
	// Basis is the approval that the plan is compared with: the newest eligible one of the digest, or else of any digest.
	// It is nil if there is none, or if the gate has a setting that this version cannot enforce.
	Basis *Record
	// Cover is the result of comparing Facts.Plan with the Basis.
	Cover cover.Report
	// ByDigest is the decision before sources are compared. It never permits an apply.
	ByDigest Decision
	// Missing are the unmet needs that keep the gate closed, and Endorsed is what meets the others. Lacks describes the
	// unmet needs by member, including members with nothing to apply.
	Missing  []Need
	Endorsed []Endorsement
	Lacks    map[string]string
	// Given has the gate's valid approvals and waivers, of any plan, if some plan there has needs.
	Given []Record

	unmet  []Need // Missing, plus the needs of members with nothing to apply
	quorum int
	// unreviewed reports that the plan runs unreviewed code, for which Reviewers count.
	unreviewed bool
}

// ApprovedBy returns everyone whose approval counts at an open gate.
func (v Verdict) ApprovedBy() []string {
	if !v.Open {
		return nil
	}
	if v.unreviewed {
		return v.withOwners(slices.Clone(v.Reviewers))
	}
	return v.withOwners(Names(v.Counted))
}

// Decide returns the state of a gate for one plan. An approval counts if a person who may approve gave it after the
// last pending record or revocation, for the plan's digest and sources, and if enough people approved the same.
func Decide(q Query, f Facts) Verdict {
	rule := cmp.Or(f.Approvers.Review, &ReviewRule{})
	q.merges = rule.Merges
	q.deployed = rule.Unreviewed
	whole := q.verdict(f)
	if whole.Open || !f.Owners.ByMember || len(rule.Carried) == 0 {
		return whole
	}
	q.byMember = true
	part := q.verdict(f)
	lacks := rule.lacks(part)
	if !part.Open || len(lacks) == len(rule.Carried) {
		return whole
	}
	maps.Copy(lacks, part.Lacks)
	part.Lacks = lacks
	return part
}

func (q Query) verdict(f Facts) Verdict {
	v := Verdict{quorum: q.Rule.MinApprovals}
	v.unreviewed = len(q.deployed) > 0 || slices.ContainsFunc(f.Owners.Below, func(m cover.Included) bool { return m.Deployed })
	var eligible []*Record
	var refused, revoked Reason // of the newest such approval
	d := q.undecided(f.Lines)
	ballots := q.ballots(f)
	for _, b := range ballots {
		r := b.Record
		reason := b.problem
		if !b.void && !q.lacksQuorum(b, ballots) {
			q.weigh(r, reason.Message, &d)
		}
		switch {
		case reason.Code == "":
			eligible = append(eligible, r)
			continue
		case !b.void && slices.ContainsFunc(eligible, b.repeatedBy): // Forgejo dismisses a user's earlier review
			continue
		case q.matches(*r) && !b.void:
			refused = firstReason(refused, reason)
		case reason.Code != CodeRevoked:
		case q.matches(*r) || len(v.Rejected) == 0:
			// Report the revocation of the newest approval even if its digest differs, because it could have covered this
			// plan.
			revoked = firstReason(revoked, reason)
		}
		v.reject(*r, reason)
	}
	v.ByDigest = d
	mismatch := v.compare(q, f)
	v.Open = v.Basis != nil && mismatch.Code == ""
	if v.Open {
		v.Counted = supporters(*v.Basis, ballots)
		v.Reviewers = q.reviewers(*v.Basis, ballots)
	} else {
		v.Partial = q.partial(f, ballots)
		if len(v.Partial) > 0 {
			v.ByDigest.NeedsPending = false // a new pending record would void these approvals
		}
	}
	if d.Satisfied && v.quorum > 1 {
		v.ByDigest.ApprovedBy = Names(supporters(*d.Record, ballots))
	}
	v.explain(q, eligible, mismatch)
	switch {
	case v.Open:
	case len(d.Unenforced) > 0:
		v.Reason = mismatch
	case d.Satisfied:
		v.Reason = firstReason(q.tooFew(v.Partial, ballots, refused), mismatch)
	default:
		v.Reason = firstReason(unrecorded(f.Approvers.Review), q.tooFew(v.Partial, ballots, refused), refused, mismatch, revoked, reasonf(CodeNotApproved, "not approved yet"))
	}
	v.checkNeeds(q, f, ballots)
	return v
}

// repeatedBy reports whether another approval is by the same person, and for the same plan.
func (b ballot) repeatedBy(other *Record) bool {
	return b.SamePerson(*other) && sameSubject(*other, *b.Record)
}

// ballots checks each approval of the gate, newest first.
func (q Query) ballots(f Facts) []ballot {
	var out []ballot
	for r, void := range q.approvals(f.Lines) {
		if r.Waives != "" {
			continue
		}
		b := ballot{Record: r, void: void.Code != "", problem: void}
		if !b.void {
			b = q.ballotOf(r, f)
		}
		out = append(out, b)
	}
	return out
}

func (q Query) ballotOf(r *Record, f Facts) ballot {
	b := ballot{Record: r}
	keysCount := q.Rule.Signed() || len(q.Rule.Central) > 0 || f.Confirmed != nil
	if keysCount && f.SignedWith != nil {
		b.key = f.SignedWith(*r)
	}
	b.problem = q.ineligible(*r, b.key, f)
	return b
}

// Candidates returns the approvals whose approvers Decide checks.
func Candidates(q Query, f Facts) []Record {
	if f.Owners.NeedsOf != nil {
		f.Sources = "" // an owner may have approved an earlier plan
	}
	var out []Record
	for r, void := range q.approvals(f.Lines) {
		if void.Code == "" && f.inadmissible(*r).Code == "" {
			out = append(out, *r)
		}
	}
	return append(out, q.relatedActs(f)...)
}

// inadmissible returns why an approval does not count, from the checks that need no data from the forge, or the zero
// Reason.
func (f Facts) inadmissible(r Record) Reason {
	switch {
	case r.ResolvedBy == "":
		return reasonf(CodeAnonymous, "it names no approver")
	case r.ByAgent():
		return reasonf(CodeAgent, "%s approved as an agent; a person has to approve", r.ResolvedBy)
	case f.MergedAt != "" && r.Timestamp > f.MergedAt:
		return reasonf(CodeAfterMerge, "it was given after the merge")
	case f.Sources != "" && r.Sources != "" && r.Sources != f.Sources:
		return otherSources(r)
	}
	return Reason{}
}

func (q Query) ineligible(r Record, key string, f Facts) Reason {
	if _, _, ofPull := project.PullOf(q.Op); r.ByMerge() {
		mergeSuffices := ofPull && q.Rule.MergeApproves
		if !mergeSuffices || q.Rule.Signed() || f.Approvers.Review != nil {
			return reasonf(CodeByMerge, "only its merge approved it, and this gate needs a person")
		}
		return f.inadmissible(r)
	}
	reason := firstReason(f.inadmissible(r), CheckIdentity(q.Rule, r, key), q.checkClaim(r, key, f), q.withCentralAdvice(f.Approvers.checkRecord(r)))
	if reason.Code == "" && q.Exclude != nil {
		if message := q.Exclude(r); message != "" {
			return Reason{Code: CodeExcluded, Message: message}
		}
	}
	return reason
}

// compare sets v.Basis and v.Cover. It returns why the approval in Basis does not cover the plan, or the zero Reason.
func (v *Verdict) compare(q Query, f Facts) (reason Reason) {
	d := v.ByDigest
	if len(d.Unenforced) > 0 {
		return reasonf(CodeUnenforced, "this version does not enforce: %s", strings.Join(d.Unenforced, "; ")).about(d.Unenforced...)
	}
	v.Basis = cmp.Or(d.Record, d.Mismatch)
	switch {
	case v.Basis == nil, f.Pull != nil && f.Pull.Counts():
	case !d.Satisfied:
		reason = q.otherDigest(*v.Basis)
	case f.Pull != nil:
		reason = firstReason(includesOwnChange(f.Pull.Report), otherSources(*v.Basis))
	case f.Plan != nil:
		v.Cover, reason = q.checkPlan(*f.Plan, *v.Basis)
	}
	return reason
}

// includesOwnChange returns the reason if a plan is uncovered only because its approvers wrote part of it, and
// otherwise the zero Reason.
func includesOwnChange(r cover.Report) Reason {
	uncovered := r.Uncovered()
	if len(uncovered) == 0 || slices.ContainsFunc(uncovered, func(v cover.Verdict) bool { return v.Code != cover.CodeAuthor }) {
		return Reason{}
	}
	return Reason{Code: CodeAuthor, Message: uncovered[0].Reason}
}

// checkPlan is Plan.Check, but a signed approval counts only for the exact sources that it names.
func (q Query) checkPlan(p Plan, approval Record) (cover.Report, Reason) {
	report, reason := p.Check(approval)
	if reason.Code == "" && q.Rule.Signed() && !p.Has(approval.Sources) {
		reason = otherSources(approval)
	}
	return report, reason
}

// explain adds to v.Rejected, each with its reason, the approvals by eligible users that are in neither Counted nor
// Partial.
func (v *Verdict) explain(q Query, eligible []*Record, mismatch Reason) {
	for _, r := range eligible {
		switch same := v.Basis != nil && sameSubject(*r, *v.Basis); {
		case same && v.Open, len(v.Partial) > 0 && sameSubject(*r, v.Partial[0]):
		case same, mismatch.Code == CodeUnenforced:
			v.reject(*r, mismatch)
		case !q.matches(*r):
			v.reject(*r, q.otherDigest(*r))
		case v.quorum > 1:
			v.reject(*r, otherSources(*r))
		default:
			v.reject(*r, reasonf(CodeSuperseded, "a newer approval of this digest is for other sources"))
		}
	}
}

// sameSubject reports whether two approvals are for the same digest and sources, so that people who
// saw different code never add up. Without a hash, the planned commits identify the sources.
func sameSubject(a, b Record) bool {
	sameDigest := a.PlanDigest == b.PlanDigest || digest.Same(a.PlanDigest, b.PlanDigest)
	if a.HeadOnly() || b.HeadOnly() {
		return sameDigest && a.Head == b.Head && a.Base == b.Base
	}
	return sameDigest && a.Sources == b.Sources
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
