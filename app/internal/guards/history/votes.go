package history

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// voteMark separates the approver's name from the rest of a vote's key.
const voteMark = " by "

// IsVoteKey reports whether a key is that of one person's approval.
func IsVoteKey(key string) bool { return strings.Contains(key, voteMark) }

// NameOfVote returns the op, the gate and the person in the key of a vote.
func NameOfVote(key string) string { return key[:strings.LastIndexByte(key, ' ')] }

// KeyOfGate returns the key of an approval that an apply record names.
func KeyOfGate(g record.Gate) string {
	return KeyOf(&cover.Merge{AtGate: true, Partial: g.Approver != "", Op: g.Op, Gate: g.Gate, Digest: g.Digest, Approvers: []string{g.Approver}})
}

// ballot is an approval record that may count towards a quorum, with the index of its commit in the unapplied merges.
type ballot struct {
	gate.Record

	position int
	// merge is the merge record if the approval was given on a pull request, and otherwise nil.
	merge *record.Merge
}

func (b ballot) key() string {
	return KeyOfGate(record.Gate{Op: b.Op, Gate: b.Gate, Digest: b.PlanDigest, Approver: b.ResolvedBy})
}

// ballots returns the approvals of plans at the gates of a scope's commits and on their pull requests, newest first.
func (r Records) ballots(scope applygates.Scope) (all []ballot, _ error) {
	if scope.Path != rootstate.GreenApply {
		return nil, nil
	}
	add := func(op string, b ballot) error {
		lines, err := r.lines(op)
		for _, line := range slices.Backward(lines) {
			b.Record = line
			var ofPlan bool
			if b.merge == nil {
				ofPlan = scope.KindOf(b.Gate).OutlivesCommit()
			} else {
				ofPlan = b.Gate == b.merge.Gate
			}
			if ofPlan && applygates.MayVote(b.Record, r.env) {
				all = append(all, b)
			}
		}
		return err
	}
	for i, named := range scope.Merges {
		err := add(scope.OpAt(i), ballot{position: i})
		if m := scope.Record(named.Commit); err == nil && m != nil && m.PR != nil {
			err = add(m.Op, ballot{position: i, merge: m})
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// Quorum returns the individual approvals that may add up to a quorum, apart from the plans in approved, and the review
// rule for each member of the fresh plan. fresh has no document if the caller only asks which merges are approved.
func (a Approvals) Quorum(ctx context.Context, snap *ledger.Snapshot, approved []cover.Merge, fresh cover.Side) (rootstate.Quorum, error) {
	q := rootstate.Quorum{Needed: a.Needed(), ReviewRules: a.Policy.ReviewRules}
	all, err := a.records(snap).ballots(a.Scope)
	atGate := slices.ContainsFunc(all, func(b ballot) bool { return b.merge == nil })
	pullsCanAddUp := q.Needed != 1 && fresh.Doc != nil
	worthCounting := atGate || pullsCanAddUp
	if err != nil || !worthCounting {
		return q, err
	}
	// A pull request that has its whole quorum is among the approved plans, and needs no votes.
	all = slices.DeleteFunc(all, func(b ballot) bool {
		if b.merge == nil || !applygates.WhollyApproved(*b.merge) {
			return false
		}
		isItsPlan := func(p cover.Merge) bool { return !p.AtGate && p.Commit == b.merge.Commit && !p.Revoked }
		return q.Needed == 1 || slices.ContainsFunc(approved, isItsPlan)
	})
	if len(all) == 0 {
		return q, nil
	}
	a.Scope, err = withAccounts(ctx, a.Client, a.Scope)
	if err != nil {
		return q, err
	}
	q.Votes, err = a.votes(ctx, snap, all, fresh)
	if err != nil || fresh.Doc == nil || !q.ReviewRules {
		return q, err
	}
	q.Rules, err = a.quorumRules(ctx, snap, q, fresh)
	return q, err
}

// Needed returns how many people must approve a plan of the commit.
func (a Approvals) Needed() int {
	if len(a.Scope.Merges) == 0 {
		return 1
	}
	return max(1, a.Policy.Rule(a.Scope.OpAt(0), a.Policy.Env.Gate).MinApprovals)
}

// Votes returns the votes with the given keys that are still valid.
func (a Approvals) Votes(ctx context.Context, snap *ledger.Snapshot, keys []string, fresh cover.Side) (rootstate.Votes, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	all, err := a.records(snap).ballots(a.Scope)
	if err != nil {
		return nil, err
	}
	return a.votes(ctx, snap, slices.DeleteFunc(all, func(b ballot) bool { return !slices.Contains(keys, b.key()) }), fresh)
}

func (a Approvals) quorumRules(ctx context.Context, snap *ledger.Snapshot, q rootstate.Quorum, fresh cover.Side) (map[string]*gate.ReviewRule, error) {
	var failed error
	valid := map[string]bool{}
	a.Scope.AtGates = olderThan(q, a.Scope)
	a.Scope.Approved = func(m record.Merge) bool {
		if _, known := valid[m.Commit]; !known && slices.ContainsFunc(q.Votes.Names(), applygates.AuthorsRule(m.Authors).Wrote) {
			v, err := CheckMerge(ctx, a.Client, snap, a.records(snap).prefix, a.Policy, m)
			valid[m.Commit] = v.Open && len(v.Lacks) == 0
			failed = cmp.Or(failed, err)
		}
		return valid[m.Commit]
	}
	rules := map[string]*gate.ReviewRule{}
	for _, m := range fresh.Doc.Members {
		if slices.ContainsFunc(q.Votes, func(v rootstate.Vote) bool { return cover.Shows(v.Doc, m.Member) }) {
			rules[m.Member] = a.Scope.QuorumRule(fresh.Doc, m)
		}
	}
	return rules, failed
}

// olderThan returns q with only the votes that were given at commits older than the scope's newest commit.
func olderThan(q rootstate.Quorum, scope applygates.Scope) rootstate.Quorum {
	q.Votes = q.Votes.Where(func(v rootstate.Vote) bool { return scope.Position(v.Commit) > 0 })
	return q
}

// votes returns the valid approvals among ballots. It decides each approved plan's gate only once.
func (a Approvals) votes(ctx context.Context, snap *ledger.Snapshot, ballots []ballot, fresh cover.Side) (votes rootstate.Votes, _ error) {
	r := planReader{Approvals: a, Records: a.records(snap)}
	r.ownOnly = true
	var decided []ballot
	for _, b := range ballots {
		samePlan := func(other ballot) bool {
			sameGate := other.Op == b.Op && other.Gate == b.Gate
			return sameGate && other.PlanDigest == b.PlanDigest && other.Sources == b.Sources
		}
		if slices.ContainsFunc(decided, samePlan) {
			continue
		}
		decided = append(decided, b)
		found, err := r.votesFor(ctx, b, fresh)
		if err != nil {
			return nil, err
		}
		votes = append(votes, found.Where(func(v rootstate.Vote) bool {
			return slices.ContainsFunc(ballots, func(other ballot) bool { return samePlan(other) && other.ResolvedBy == v.Approval.ResolvedBy })
		})...)
	}
	return votes, nil
}

// votesFor returns the valid approvals of the plan that b approves. A plan that the ledger lacks has none.
func (r planReader) votesFor(ctx context.Context, b ballot, fresh cover.Side) (votes rootstate.Votes, err error) {
	rule := r.Policy.Rule(b.Op, b.Gate)
	plan := cover.Merge{Partial: true, AtGate: b.merge == nil, Commit: r.Scope.Merges[b.position].Commit, Op: b.Op, Gate: b.Gate, Digest: b.PlanDigest}
	plan.Side, err = guards.SideUnder(rule, r.snap, r.prefix, b.Record)
	if err != nil || plan.Doc == nil || plan.Sources == nil {
		return nil, err
	}
	var v gate.Verdict
	if plan.AtGate {
		v, err = r.decideAtGate(ctx, b, &plan)
	} else {
		v, err = r.decideOnPull(ctx, b, &plan, fresh)
	}
	if err != nil || len(v.ByDigest.Unenforced) > 0 {
		return nil, err
	}
	for _, approval := range slices.Concat(v.Counted, v.Partial) {
		revoked, err := r.revokedAfter(r.Scope, b.position, approval, plan.Doc)
		if err != nil {
			return nil, err
		}
		if revoked != "" || approval.Sources != b.Sources || approval.ByMerge() {
			continue
		}
		vote := rootstate.Vote{Merge: plan, Approval: approval}
		vote.Approvers = []string{approval.ResolvedBy}
		vote.Timestamp = approval.GivenAt()
		vote.Base = approval.Base
		if plan.AtGate {
			vote.Base = plan.Commit
		}
		vote.OnTopOf = lineage.OnTopOf(r.Scope.Commits, vote.Base)
		vote.Applied = AppliedUnder(r.snap, r.prefix, r.Policy, approval, vote.Base, plan.Commit)
		if rule.Signed() {
			vote.Key = guards.VerifySignature(approval, r.Scope.Project)
		}
		votes = append(votes, vote)
	}
	return votes, nil
}

// decideAtGate decides the gate at which approval b was given. It adds to plan the owners who approved, and those
// missing.
func (r planReader) decideAtGate(ctx context.Context, b ballot, plan *cover.Merge) (gate.Verdict, error) {
	v, err := r.decideGate(ctx, b.position, b.Record, plan.Doc, b.Sources, gate.Plan{Side: plan.Side})
	plan.Lacks = map[string]string{}
	for _, n := range v.Missing {
		plan.Lacks[n.Member] = cmp.Or(plan.Lacks[n.Member], n.String())
	}
	plan.Owners = ownersOf(v)
	return v, err
}

// decideOnPull decides the gate of the pull request on which approval b was given. The owners of other merges were not
// asked there, so it marks plan as lacking every owner and waiver that the fresh plan needs. An approval at a gate can
// have those, and counts the owners who approved here.
func (r planReader) decideOnPull(ctx context.Context, b ballot, plan *cover.Merge, fresh cover.Side) (gate.Verdict, error) {
	v, who, err := r.decidePull(ctx, b)
	if err != nil || who == nil {
		return v, err
	}
	rules, _, err := repository.OwnerRules(ctx, who, r.snap, r.Scope.Project)
	if fresh.Doc == nil {
		fresh = plan.Side
	}
	plan.Lacks = map[string]string{}
	for _, n := range (gate.Plan{Side: fresh}).Needs(rules) {
		plan.Lacks[n.Member] = cmp.Or(plan.Lacks[n.Member], n.String())
	}
	return v, err
}

// decidePull decides a merged pull request's gate for the plan that b approves. who is nil if that takes a forge and
// there is none, or if the forge does not confirm the merge.
func (r planReader) decidePull(ctx context.Context, b ballot) (none gate.Verdict, who *repository.Approvers, _ error) {
	m := *b.merge
	m.Approved = &b.PlanDigest
	m.Evidence = b.Sources
	q, facts := MergeQuery(r.Policy, m)
	if q.Rule.Signed() {
		confirmed, err := confirmMerge(ctx, r.Client, m)
		if errors.Is(err, ErrNoForge) {
			return none, nil, nil
		}
		if err != nil || !confirmed {
			return none, nil, err
		}
	}
	rule, err := guards.CurrentRule(ctx, r.Client, r.Policy, m)
	if errors.Is(err, repository.ErrNoReviews) {
		return none, nil, nil
	}
	if err != nil {
		return none, nil, err
	}
	who = r.Client.Approvers(r.Policy.Env, rule)
	v, err := guards.DecideGate(ctx, r.snap, r.prefix, q, who, facts)
	return v, who, err
}

// ownersOf returns, by member, who approved as its owners.
func ownersOf(v gate.Verdict) map[string][]string {
	owners := map[string][]string{}
	for _, e := range v.Endorsed {
		if e.Waives == "" {
			owners[e.Need.Member] = lists.Union(owners[e.Need.Member], []string{e.ResolvedBy})
		}
	}
	return owners
}
