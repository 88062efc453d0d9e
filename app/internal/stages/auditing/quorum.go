package auditing

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// checkVote verifies one person's approval that the apply added to others, and lists it.
func (t *tracer) checkVote(g record.Gate, merges []record.Merge) error {
	vote, v, err := t.vote(g, merges)
	switch {
	case err != nil:
		return err
	case vote == nil:
		t.fail(cmp.Or(string(v.Code), string(gate.CodeNotApproved)), g.Op+" "+g.Gate+": the approval of "+g.Approver+" does not count: "+cmp.Or(v.Message, "the ledger has no such valid approval"))
	default:
		t.votes = append(t.votes, *vote)
		t.count(t.voteQuery(g), v)
	}
	return nil
}

func (t *tracer) voteQuery(g record.Gate) gate.Query {
	q := gate.Query{Op: g.Op, Gate: g.Gate, Env: t.name, Digest: g.Digest, OnlyEnv: t.policy.OnlyEnv, Rule: t.policy.Rule(g.Op, g.Gate)}
	q.Rule.MinApprovals = 1
	return q
}

// vote returns the approval of g.Approver, or nil if it is not valid. The verdict counts only that person.
func (t *tracer) vote(g record.Gate, merges []record.Merge) (_ *rootstate.Vote, v gate.Verdict, err error) {
	plan := cover.Merge{Partial: true, Op: g.Op, Gate: g.Gate, Digest: g.Digest, Approvers: []string{g.Approver}}
	facts := gate.Facts{Sources: g.Sources, Owners: gate.Owners{ByMember: true}}
	var authors []string
	if i := slices.IndexFunc(t.applied(), func(c string) bool { return project.OpGreen(c, t.projectName) == g.Op }); i >= 0 && applygates.KindOf(g.Gate, t.policy.Env.Gate).OutlivesCommit() {
		plan.AtGate = true
		plan.Commit = t.applied()[i]
	} else if i := slices.IndexFunc(merges, func(m record.Merge) bool { return m.PR != nil && project.OpPull(*m.PR, t.projectName) == g.Op }); i >= 0 {
		plan.Commit = merges[i].Commit
		facts.MergedAt = merges[i].Timestamp
		authors = merges[i].Authors
	} else {
		return nil, v, nil
	}
	q := t.voteQuery(g)
	v, err = t.decide(q, facts, excluding(authors))
	v.Counted = slices.DeleteFunc(v.Counted, func(r gate.Record) bool { return r.ResolvedBy != g.Approver || r.ByMerge() })
	if err != nil || len(v.Counted) == 0 {
		return nil, v, err
	}
	v.Reviewers = nil
	approval := v.Counted[0]
	base := approval.Base
	if plan.AtGate {
		base = plan.Commit
	}
	plan.Lacks = v.Lacks
	plan.OnTopOf = lineage.OnTopOf(t.applied(), base)
	plan.Applied = history.AppliedUnder(t.snap, t.prefix, t.policy, approval, base, plan.Commit)
	plan.Side, err = guards.SideUnder(q.Rule, t.snap, t.prefix, approval)
	vote := &rootstate.Vote{Merge: plan, Approval: approval}
	if q.Rule.Signed() {
		vote.Key = guards.VerifySignature(approval, t.projectName)
	}
	return vote, v, err
}

// allVotes returns the valid approvals of single people at the gates and on the pull requests of some merges.
func (t *tracer) allVotes(merges []record.Merge) (votes rootstate.Votes, _ error) {
	var ops []string
	for _, commit := range t.applied() {
		ops = append(ops, project.OpGreen(commit, t.projectName))
	}
	for _, m := range merges {
		if m.PR != nil {
			ops = append(ops, m.Op)
		}
	}
	for _, op := range ops {
		file, err := t.gateFile(op)
		if err != nil {
			return nil, err
		}
		for _, line := range file.all {
			if !applygates.MayVote(line, t.name) {
				continue
			}
			vote, _, err := t.vote(gateOf(line), merges)
			if err != nil {
				return nil, err
			}
			if vote != nil {
				votes = append(votes, *vote)
			}
		}
	}
	return votes, nil
}

func gateOf(line gate.Record) record.Gate {
	return record.Gate{Op: line.Op, Gate: line.Gate, Digest: line.PlanDigest, Sources: line.Sources, Approver: line.ResolvedBy}
}

// quorumOf returns a Quorum with the votes, and without the review rules of roots.
func (t *tracer) quorumOf(votes rootstate.Votes) rootstate.Quorum {
	rule := t.policy.Rule(project.OpGreen(t.record.Commit, t.projectName), t.policy.Env.Gate)
	return rootstate.Quorum{Votes: votes, Needed: max(1, rule.MinApprovals), ReviewRules: t.policy.ReviewRules, Rules: map[string]*gate.ReviewRule{}}
}

// quorumFor adds the review rules of some roots to quorumOf.
func (t *tracer) quorumFor(votes rootstate.Votes, roots []string, merges []record.Merge) (q rootstate.Quorum, err error) {
	q = t.quorumOf(votes)
	for i := 0; i < len(roots) && err == nil && q.ReviewRules && len(votes) > 0; i++ {
		var rule *gate.ReviewRule
		rule, err = t.rootsRule(roots[i:i+1], merges)
		if !t.byRoot() {
			for _, m := range rule.Merges {
				rule.Authors = lists.Union(rule.Authors, m.Authors)
			}
		}
		q.Rules[roots[i]] = rule
	}
	return q, err
}

// addsUp reports whether the approvals of several plans that have all of a root's changes meet its quorum, and lists them.
func (t *tracer) addsUp(root changelog.Root, merges []record.Merge) (bool, error) {
	votes, err := t.allVotes(merges)
	if err != nil {
		return false, err
	}
	progress := t.progress()
	votes = votes.Where(func(v rootstate.Vote) bool {
		unused := v.Commit == t.record.Commit || !progress.HasApplied(root.Root, v.Commit)
		return unused && cover.Shows(v.Doc, root.Root) && len(approvedPlan{doc: v.Doc}.without(root.Root, slices.Clone(root.Resources))) == 0
	})
	q, err := t.quorumFor(votes, []string{root.Root}, merges)
	people := q.Met(votes, root.Root)
	for i := 0; i < len(people) && err == nil; i++ {
		err = t.checkVote(gateOf(people[i].Approval), merges)
	}
	return len(people) > 0, err
}
