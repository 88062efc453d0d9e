package gate

import (
	"slices"
	"strings"
)

// ballot is an approval with the result of its checks.
type ballot struct {
	*Record

	void    bool   // by a later pending record or revocation
	problem Reason // why it is void or ineligible
	key     string // that signed it, if signatures are required
	// onlyRules marks an administrator's waiver that counts for nothing but a change to a rule.
	onlyRules bool
}

// supporters returns the newest eligible approval of each person who approved what r did. Two names
// with one key are one person.
func supporters(r Record, ballots []ballot) []Record {
	var out []Record
	var keys []string
	for _, b := range ballots {
		counted := slices.ContainsFunc(out, b.SamePerson) || b.key != "" && slices.Contains(keys, b.key)
		if b.problem.Code != "" || !sameSubject(*b.Record, r) || counted {
			continue
		}
		out = append(out, *b.Record)
		keys = append(keys, b.key)
	}
	return out
}

// lacksQuorum reports whether too few people approved what an eligible approval did.
func (q Query) lacksQuorum(b ballot, ballots []ballot) bool {
	if b.problem.Code != "" || q.Rule.MinApprovals <= 1 && len(q.merges)+len(q.deployed) == 0 {
		return false
	}
	all := supporters(*b.Record, ballots)
	return len(all) < q.Rule.MinApprovals || !q.byMember && len(q.unreviewed(all, ballots)) > 0
}

// reviewers is supporters with the people who are refused only as an author, or for lack of a review.
func (q Query) reviewers(r Record, ballots []ballot) []string {
	ballots = slices.Clone(ballots)
	for i, b := range ballots {
		if _, _, byReview := b.Review(); reviewsOthers(b.problem.Code) && !byReview && (q.Exclude == nil || q.Exclude(*b.Record) == "") {
			ballots[i].problem = Reason{}
		}
	}
	return Names(supporters(r, ballots))
}

// unreviewed names the merges that too few of the approvers did not write. There must be an approval.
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

// partial returns the approvals that further approvals of the plan would add up with.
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

// tooFew also says why the newest ineligible approval of the plan does not count, if there is one.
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
