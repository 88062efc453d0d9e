package gate

import (
	"slices"
	"strings"
)

// ballot is an approval with the result of its checks.
type ballot struct {
	*Record

	void    bool   // cancelled by a later pending record or revocation
	problem Reason // why it is void or ineligible
	key     string // fingerprint of the key that signed it, where signatures matter
	// onlyRuleChanges marks an administrator's waiver that counts only for a change to an owner rule or a policy.
	onlyRuleChanges bool
}

func (b ballot) signedByOneOf(keys []string) bool { return b.key != "" && slices.Contains(keys, b.key) }

// supporters returns the newest eligible approval of each user who approved the same digest and sources as r. Two names
// with one key are one user.
func supporters(r Record, ballots []ballot) []Record {
	var out []Record
	var keys []string
	for _, b := range ballots {
		counted := slices.ContainsFunc(out, b.SamePerson) || b.signedByOneOf(keys)
		if b.problem.Code != "" || !sameSubject(*b.Record, r) || counted {
			continue
		}
		out = append(out, *b.Record)
		keys = append(keys, b.key)
	}
	return out
}

// lacksQuorum reports whether b is eligible, but too few users approved the same plan.
func (q Query) lacksQuorum(b ballot, ballots []ballot) bool {
	oneIsEnough := q.Rule.MinApprovals <= 1 && len(q.merges)+len(q.deployed) == 0
	if b.problem.Code != "" || oneIsEnough {
		return false
	}
	all := supporters(*b.Record, ballots)
	if len(all) < q.Rule.MinApprovals {
		return true
	}
	return !q.byMember && len(q.unreviewed(all, ballots)) > 0
}

// reviewers names the users whose approval of the same plan as r counts, plus those who were refused only because they are
// authors or gave no review.
func (q Query) reviewers(r Record, ballots []ballot) []string {
	ballots = slices.Clone(ballots)
	for i, b := range ballots {
		if _, _, byReview := b.Review(); byReview || !reviewsOthers(b.problem.Code) {
			continue
		}
		if q.Exclude == nil || q.Exclude(*b.Record) == "" {
			ballots[i].problem = Reason{}
		}
	}
	return Names(supporters(r, ballots))
}

// unreviewed names the merges that lack a quorum of approvers other than their authors. approvals must not be empty.
func (q Query) unreviewed(approvals []Record, ballots []ballot) (names []string) {
	for _, m := range slices.Concat(q.merges, q.deployed) {
		approvers := Names(approvals)
		if m.Deployed {
			approvers = q.reviewers(approvals[0], ballots)
		}
		if !m.ApprovedBy(approvers, q.Rule.MinApprovals) {
			names = append(names, m.Name+" (by "+strings.Join(m.Authors, ", ")+")")
		}
	}
	return names
}

// partial returns the approvals that the plan has so far, if they fall short of the quorum.
func (q Query) partial(f Facts, ballots []ballot) []Record {
	for _, b := range ballots {
		if !q.lacksQuorum(b, ballots) || !q.matches(*b.Record) {
			continue
		}
		if f.Plan != nil {
			if _, reason := q.checkPlan(*f.Plan, *b.Record); reason.Code != "" {
				continue
			}
		}
		return supporters(*b.Record, ballots)
	}
	return nil
}

// tooFew describes a quorum that is not reached yet. It adds refused, the reason against the newest ineligible
// approval, if there is one.
func (q Query) tooFew(partial []Record, ballots []ballot, refused Reason) Reason {
	if len(partial) == 0 {
		return Reason{}
	}
	names := Names(partial)
	reason := reasonf(CodeTooFew, "%d of %d approvals, by %s", len(partial), q.Rule.MinApprovals, strings.Join(names, ", ")).about(names...)
	if len(partial) >= q.Rule.MinApprovals {
		reason.Message = "approvals by " + strings.Join(names, ", ") + ", and needs another by someone who did not write " + strings.Join(q.unreviewed(partial, ballots), ", ")
	}
	if refused.Code != "" {
		reason.Message += "; not counted: " + refused.Message
	}
	return reason
}

// Names returns the approvers of approvals, sorted.
func Names(approvals []Record) []string {
	var names []string
	for _, r := range approvals {
		names = append(names, r.ResolvedBy)
	}
	slices.Sort(names)
	return names
}
