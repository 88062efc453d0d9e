package rootstate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
)

// Vote is one person's valid approval of a plan, which need not have its quorum.
type Vote struct {
	// Merge is the plan, with that person as its only approver.
	cover.Merge

	Approval gate.Record
	// Key signed the approval, where signatures are required.
	Key string
}

// Votes are newest first.
type Votes []Vote

// Names returns the people who gave them, sorted.
func (vs Votes) Names() []string {
	var names []string
	for _, v := range vs {
		names = lists.Union(names, v.Approvers)
	}
	slices.Sort(names)
	return names
}

// Where returns the votes that pass a test.
func (vs Votes) Where(passes func(Vote) bool) Votes {
	return slices.DeleteFunc(slices.Clone(vs), func(v Vote) bool { return !passes(v) })
}

// People returns one vote of each user. Votes on a plan that has the root's required owners and waivers come first.
// Two names with one signing key count as one user.
func (vs Votes) People(root string) (people Votes) {
	complete := vs.Where(func(v Vote) bool { return v.Lacks[root] == "" })
	for _, v := range slices.Concat(complete, vs) {
		same := func(other Vote) bool {
			sameKey := v.Key != "" && other.Key == v.Key
			return v.Approval.SamePerson(other.Approval) || sameKey
		}
		if !slices.ContainsFunc(people, same) {
			people = append(people, v)
		}
	}
	return people
}

// Suffice reports whether enough different people gave the votes, and one of their plans has a root's owners and waivers.
func (vs Votes) Suffice(root string, quorum int) bool {
	people := vs.People(root)
	return len(people) >= max(1, quorum) && people[0].Lacks[root] == ""
}

// Plans returns the plan of each vote.
func (vs Votes) Plans() (plans []*cover.Merge) {
	for i := range vs {
		plans = append(plans, &vs[i].Merge)
	}
	return plans
}

// Quorum counts people across the plans that they have approved.
type Quorum struct {
	Votes  Votes
	Needed int
	// ReviewRules reports that nobody counts for their own merge. Rules then has the review rule of each root.
	ReviewRules bool
	Rules       map[string]*gate.ReviewRule
}

// Eligible returns those of some votes that the review rule of a root allows.
func (q Quorum) Eligible(votes Votes, root string) Votes {
	rule := q.Rules[root]
	if q.ReviewRules && rule == nil {
		return nil
	}
	return votes.Where(func(v Vote) bool { return gate.Approvers{Review: rule}.Check(v.Approval.ResolvedBy).Code == "" })
}

// Met returns one vote of each person if some votes meet the quorum of a root, and otherwise nil. They must be for
// several plans: whether one plan is enough is decided at its own gate.
func (q Quorum) Met(votes Votes, root string) Votes {
	votes = q.Eligible(votes, root)
	if !votes.Suffice(root, q.Needed) {
		return nil
	}
	people := votes.People(root)
	rule := cmp.Or(q.Rules[root], &gate.ReviewRule{})
	for _, m := range slices.Concat(rule.Merges, rule.Unreviewed) {
		if !m.ApprovedBy(people.Names(), q.Needed) {
			return nil
		}
	}
	first := people[0]
	if !slices.ContainsFunc(people, func(v Vote) bool { return v.Op != first.Op || v.Gate != first.Gate || v.Digest != first.Digest }) {
		return nil
	}
	return people
}

// Counting returns the votes whose own plan covers a root's fresh plan. If withHeld is true, it includes those from
// before a hold or a revocation.
func (a Apply) Counting(votes Votes, plan cover.Side, root string, withHeld bool) Votes {
	plan = onlyRoot(plan, root)
	return a.Quorum.Eligible(votes, root).Where(func(v Vote) bool {
		v.Lacks = nil // only one of the votes needs the owners; see Suffice
		verdict := cover.Decide(a.unused(root, []cover.Merge{v.Merge}), plan, nil).Members[0]
		return verdict.Status == cover.Covered || withHeld && verdict.Code == cover.CodeHeld
	})
}

// byQuorum decides an uncovered root by adding up the approvals of several plans. It also returns the plans that
// count besides the one in the verdict.
func (a Apply) byQuorum(uncovered cover.Verdict, plan cover.Side) (cover.Verdict, []*cover.Merge) {
	root := uncovered.Member
	q := a.Quorum
	counting := a.Counting(q.Votes, plan, root, false)
	if plans := q.Met(counting, root).Plans(); len(plans) > 0 {
		return cover.Verdict{Member: root, Status: cover.Covered, By: plans[0]}, plans[1:]
	}
	for _, v := range q.Met(a.Counting(q.Votes, plan, root, true), root) {
		if why := a.unused(root, []cover.Merge{v.Merge})[0].Held[root]; why != "" {
			return cover.Verdict{Member: root, Status: cover.Uncovered, Code: cover.CodeHeld, Reason: why}, nil
		}
	}
	people := counting.People(root)
	unapproved := uncovered.Code == cover.CodeNotApproved || uncovered.Code == cover.CodeInvalid
	if unapproved && len(people) > 0 && len(people) < q.Needed {
		uncovered.Reason = fmt.Sprintf("its plan has %d of %d approvals, by %s", len(people), q.Needed, strings.Join(people.Names(), ", "))
	}
	return uncovered, nil
}
