package applygates

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/rootstate"
)

// WithVotes adds to a closed gate's verdict the users who approved another plan that covers all of the gate's roots.
// counting has those approvals, by root.
func WithVotes(v gate.Verdict, counting map[string]rootstate.Votes, quorum int) gate.Verdict {
	if v.Open || slices.Contains([]gate.Code{gate.CodeUnenforced, gate.CodeUnrecorded, gate.CodeUnknownInputs, gate.CodeUnknownAuthor}, v.Code) {
		return v
	}
	people := slices.Clone(v.Partial)
	atGate := len(people) > 0
	for _, vote := range commonTo(counting) {
		atGate = atGate || vote.AtGate
		if !slices.ContainsFunc(people, vote.Approval.SamePerson) {
			people = append(people, vote.Approval)
		}
	}
	// Owners and waivers count only together with an approval given at a gate. So the gate still needs one, even if
	// approvals of other plans reach the quorum.
	needsApprovalAtGate := len(people) >= quorum && !atGate
	if len(people) == len(v.Partial) || needsApprovalAtGate {
		return v
	}
	// If everyone approved the same plan, there is nothing to add up, and the verdict already says why those approvals do
	// not count.
	other := func(r gate.Record) bool {
		return r.Op != people[0].Op || r.Gate != people[0].Gate || r.PlanDigest != people[0].PlanDigest
	}
	if len(people) >= quorum && !slices.ContainsFunc(people, other) {
		return v
	}
	v.Partial = people
	names := gate.Names(people)
	message := fmt.Sprintf("%d of %d approvals, by %s", len(names), quorum, strings.Join(names, ", "))
	if len(names) >= quorum {
		if len(v.Missing) > 0 {
			v.Reason = gate.WhyMissing(v.Missing)
			return v
		}
		message = "approvals by " + strings.Join(names, ", ") + ", and needs another by someone who wrote none of its merges"
	}
	if len(v.ByDigest.Refusals) > 0 {
		message += "; not counted: " + v.ByDigest.Refusals[0].Reason
	}
	v.Reason = gate.Reason{Code: gate.CodeTooFew, Message: message, Names: names}
	return v
}

// commonTo returns a vote of each person who has one for every root.
func commonTo(counting map[string]rootstate.Votes) (common rootstate.Votes) {
	for _, root := range slices.Sorted(maps.Keys(counting)) {
		common = append(common, counting[root]...)
	}
	for _, votes := range counting {
		names := votes.Names()
		common = common.Where(func(v rootstate.Vote) bool { return slices.Contains(names, v.Approval.ResolvedBy) })
	}
	return common
}
