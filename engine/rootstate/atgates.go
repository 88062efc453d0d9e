package rootstate

import (
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
)

// Approving returns the votes that approve merge m's changes to a root, because m was part of a plan that they approved at
// a gate. Approvals of the same code elsewhere add up with them. It returns nil if they do not reach the quorum.
func (s Span) Approving(q Quorum, m cover.Included, root string) Votes {
	if !q.ReviewRules {
		m.Authors = nil
	}
	running := q.Votes.Where(func(v Vote) bool {
		runsRoot := cover.Shows(v.Doc, root) && !v.Idle(root) && v.Sources[root] != ""
		return runsRoot && !s.HasApplied(root, v.Commit) && m.ApprovedBy(v.Approvers, 1)
	})
	for _, atGate := range running {
		if !atGate.AtGate || !s.isBelow(m, atGate, root) {
			continue
		}
		if same := running.Where(func(v Vote) bool { return v.Sources[root] == atGate.Sources[root] }); same.Suffice(root, q.Needed) {
			return same.People(root)
		}
	}
	return nil
}

// isBelow reports whether a merge was in a root's code when the plan of a vote was made.
func (s Span) isBelow(m cover.Included, v Vote, root string) bool {
	if !m.Deployed {
		return slices.Contains(v.OnTopOf, m.Commit)
	}
	// Skip a merge whose code the root began to use only later (Adopted), because that may be after the vote's plan.
	return slices.ContainsFunc(s.Idle[root].Merges, func(idle record.IdleMerge) bool { return idle.Commit == m.Commit && !idle.Adopted })
}

// StillUnapproved narrows unapproved merges to the roots for which they were neither reverted nor approved later at
// a gate. It also returns the votes at those gates.
func (s Span) StillUnapproved(q Quorum, merges []cover.Included) (left []cover.Included, by Votes) {
	for _, m := range merges {
		known := m.Members != nil
		m.Members = slices.DeleteFunc(slices.Clone(m.Members), func(root string) bool {
			if s.Cancels(m.Commit, root) {
				return true
			}
			if m.Deployed && s.IsReverted(m.Commit, root) && !s.adopts(m.Commit, root) { // reverted before its code ran
				return true
			}
			votes := s.Approving(q, m, root)
			by = append(by, votes...)
			return len(votes) > 0
		})
		if !known || len(m.Members) > 0 {
			left = append(left, m)
		}
	}
	return left, by
}
