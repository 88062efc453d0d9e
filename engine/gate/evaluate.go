package gate

import (
	"iter"
	"time"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// Query asks whether a gate has a valid approval of one plan.
type Query struct {
	Op, Gate, Env string
	Digest        digest.Digest
	Now           time.Time

	// AnyPlan, with a zero Digest, lets an approval of any plan open the gate. Without it a zero Digest matches nothing, so
	// that a forgotten digest cannot open a gate.
	AnyPlan bool
	// OnlyEnv says that this op and gate exist only in Env, so an approval that names no environment counts too.
	OnlyEnv bool
	// Refuse names the settings of this gate that this version of chant cannot enforce. While there is one, the gate stays
	// closed.
	Refuse []string
	// Rule has the quorum and says whether approvals must be signed.
	Rule project.ApprovalRule
	// Exclude is the caller's own check. It returns why an approval does not count, or "". It may be nil.
	Exclude func(Record) string
	Related Related

	merges   []cover.Included // ReviewRule.Merges
	deployed []cover.Included // ReviewRule.Unreviewed
	// byMember lets the gate open although its approvers wrote some of merges or deployed, because each member is then
	// checked separately; see ReviewRule.Carried.
	byMember bool
}

// Refusal says why an approval of the queried plan was not counted.
type Refusal struct {
	Reason string // for people
}

// Decision is a gate's answer when only digests are compared. [Verdict] is the full answer.
type Decision struct {
	Satisfied  bool
	ApprovedBy []string // the newest valid approver of the digest, or all who form the quorum
	Record     *Record  // the approval that opens the gate
	// Mismatch is the newest valid approval that names another plan, or no plan. It is set only if the gate is not
	// satisfied.
	Mismatch *Record
	// Standing is the newest pending record or revocation, even if it has expired.
	Standing *Record
	// NeedsPending reports that no current pending record names this plan. The caller must write one before it waits.
	NeedsPending bool
	// Refusals are the approvals of this plan that are not void, but failed a check.
	Refusals []Refusal
	// Unenforced names the settings that this version cannot enforce. They keep the gate closed whatever is approved.
	Unenforced []string
}

// Evaluate is Decide with only the digest compared, and no check of approvers except q.Exclude.
func Evaluate(lines []Record, q Query) Decision { return Decide(q, Facts{Lines: lines}).ByDigest }

// undecided returns the decision for a gate without approvals.
func (q Query) undecided(lines []Record) Decision {
	d := Decision{Unenforced: append([]string(nil), q.Refuse...)}
	if standing, _ := lastVoiding(lines, q.Op, q.Gate, q.Env); standing >= 0 {
		d.Standing = &lines[standing]
	}
	foreignBlock := d.Standing != nil && !d.Standing.Approval.IsNull()
	if foreignBlock {
		d.Unenforced = append(d.Unenforced, "approval (quorum or policy) of the gate's pending record")
	}
	// The last pending record may have an "approval" field, with a quorum or policy that this version cannot enforce.
	// Write no new pending record then, because it would hide that field from the next run.
	d.NeedsPending = !foreignBlock && !waitsFor(d.Standing, q)
	return d
}

// approvals yields the gate's approvals, newest first, each with what voided it, if anything.
func (q Query) approvals(lines []Record) iter.Seq2[*Record, Reason] {
	return func(yield func(*Record, Reason) bool) {
		standing, since := lastVoiding(lines, q.Op, q.Gate, q.Env)
		void := reasonf(CodeSuperseded, "a run started to wait at the gate after this approval")
		for i := len(lines) - 1; i >= 0; i-- {
			r := &lines[i]
			var reason Reason
			if r.revokes(q.Op, q.Gate, q.Env) {
				void = reasonf(CodeRevoked, "the approval was revoked by %s", r.RevokedBy).about(r.RevokedBy)
			}
			if i < standing || !stampedSince(*r, since) {
				reason = void
			}
			if r.IsResolution() && q.concerns(*r) && !yield(r, reason) {
				return
			}
		}
	}
}

// weigh updates the decision with one approval. Approvals come newest first, so the first match or mismatch is kept.
func (q Query) weigh(r *Record, refusal string, d *Decision) {
	switch same := q.matches(*r); {
	case same && refusal != "":
		d.Refusals = append(d.Refusals, Refusal{Reason: refusal})
	case same && len(d.Unenforced) == 0 && d.Record == nil:
		d.Satisfied = true
		d.Record = r
		d.ApprovedBy = []string{r.ResolvedBy}
		d.Mismatch = nil
		d.NeedsPending = false
	case same, refusal != "":
	case d.Mismatch == nil && !d.Satisfied:
		d.Mismatch = r
	}
}

// matches reports whether an approval is for the query's digest.
func (q Query) matches(r Record) bool {
	if q.Digest.IsZero() {
		return q.AnyPlan
	}
	return digest.Same(r.PlanDigest, q.Digest)
}

// concerns reports whether an approval is for the query's gate and environment.
func (q Query) concerns(r Record) bool {
	if r.Op != q.Op || r.Gate != q.Gate {
		return false
	}
	if r.Environment == q.Env {
		return true
	}
	return r.Environment == "" && q.OnlyEnv
}

// lastVoiding returns the index of the gate's last pending record or revocation, or -1, and the newest timestamp among
// all of them. An approval must come after both, because file order and timestamps can disagree if a writer did not use
// Stamp.
func lastVoiding(lines []Record, op, gate, env string) (int, time.Time) {
	standing := -1
	var since time.Time
	for i, r := range lines {
		if !r.voids(op, gate, env) {
			continue
		}
		standing = i
		if t, ok := r.Time(); ok && t.After(since) {
			since = t
		}
	}
	return standing, since
}

func stampedSince(r Record, since time.Time) bool {
	t, ok := r.Time()
	return ok && !t.Before(since)
}

// waitsFor reports whether standing is an unexpired pending record for the query's plan.
func waitsFor(standing *Record, q Query) bool {
	if standing == nil || standing.Kind != KindPending {
		return false
	}
	if standing.OtherDigest != "" || !digest.Same(standing.PlanDigest, q.Digest) {
		return false
	}
	expires, ok := parseTime(standing.ExpiresAt)
	return ok && expires.After(q.Now)
}

// Waiting returns the current pending records that have not expired and whose plan lacks approval, in file order.
func Waiting(lines []Record, now time.Time) []Record {
	var out []Record
	for i, r := range lines {
		if r.Kind != KindPending {
			continue
		}
		standing, _ := lastVoiding(lines, r.Op, r.Gate, r.Environment)
		q := Query{Op: r.Op, Gate: r.Gate, Env: r.Environment, Digest: r.PlanDigest, Now: now, AnyPlan: true, OnlyEnv: true}
		q.Rule.MinApprovals = r.MinApprovals
		q.Exclude = func(approval Record) string {
			if r.Signed && approval.Signature() == "" {
				return string(CodeUnsigned)
			}
			return ""
		}
		if standing == i && waitsFor(&r, q) && !Evaluate(lines, q).Satisfied {
			out = append(out, r)
		}
	}
	return out
}

// voids reports whether the record cancels the earlier approvals of a gate in env. A record that names no environment
// cancels them in every one.
func (r Record) voids(op, gate, env string) bool {
	if r.IsResolution() || r.Op != op || r.Gate != gate {
		return false
	}
	return r.Environment == "" || r.Environment == env
}

// revokes reports whether the record is a revocation of a gate's approvals in env.
func (r Record) revokes(op, gate, env string) bool {
	return r.RevokedBy != "" && r.voids(op, gate, env)
}

// clockOffset is how far apart two machines' clocks may be.
const clockOffset = time.Hour

// RevokedSince returns the newest revocation of a gate in env that may be later than act, or nil. act is the forge's
// time of a comment or review, which must not be recorded as an approval if a revocation follows it.
//
// A revocation with an unreadable time counts as later than any act, and a zero act as earlier than any revocation.
func RevokedSince(lines []Record, op, gate, env string, act time.Time) *Record {
	for i := len(lines) - 1; i >= 0; i-- {
		r := &lines[i]
		if !r.revokes(op, gate, env) {
			continue
		}
		if latest, ok := r.RevokedBefore(); !ok || !act.After(latest) {
			return r
		}
	}
	return nil
}

// RevokedBefore returns the latest time, by the forge's clock, at which a revocation can have been made. One from the
// command line has only its machine's time, so clockOffset is added. ok is false if the time is unreadable.
func (r Record) RevokedBefore() (latest time.Time, ok bool) {
	if r.ActedAt != "" {
		return parseTime(r.ActedAt)
	}
	latest, ok = r.Time()
	return latest.Add(clockOffset), ok
}

// Revoked reports whether the revocation that act asks for, identified by its URL, is already in lines.
func Revoked(lines []Record, act Act) bool {
	if act.URL == "" {
		return false
	}
	for _, r := range lines {
		if r.URL == act.URL && r.Origin == act.Origin && r.revokes(act.Op, act.Gate, act.Env) {
			return true
		}
	}
	return false
}
