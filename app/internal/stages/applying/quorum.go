package applying

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// votesKey returns the key in Apply.Approvers of the users who have approved a root so far, out of the number needed.
// Only notes use that list, because it misses later revocations.
func votesKey(member string) string { return "votes for " + member }

// readQuorum reads the single approvals that may add up to the required number. It also notes who has approved a merge
// at the gates of older commits.
func readQuorum(ctx context.Context, a *Apply, approvals history.Approvals, snap *ledger.Snapshot, approved []cover.Merge) (err error) {
	if a.Set == nil || a.Set.Document == nil {
		return nil
	}
	a.quorum, err = approvals.Quorum(ctx, snap, approved, a.Set.Side())
	included := a.span()
	older := a.quorum
	older.Votes = older.Votes.Where(func(v rootstate.Vote) bool { return included.Position(v.Commit) > 0 })
	for _, m := range included.Merges {
		if _, own := a.mergeApprovers(m.Commit); !own {
			a.Included[a.position(m.Commit)].ApprovedBy = applygates.ApprovedAtGates(included, older, m, a.Members).Names()
		}
	}
	return err
}

// noteVotes stores the single approvals that count for each root, so that notes can show them.
func noteVotes(a *Apply, covered cover.Report) {
	if len(a.quorum.Votes) == 0 {
		return
	}
	if a.Approvers == nil {
		a.Approvers = map[string][]string{}
	}
	facts := a.facts()
	side := a.sideOf(a.Set)
	for _, v := range covered.Members {
		var votes []*cover.Merge
		if v.Status == cover.Uncovered {
			votes = facts.Counting(a.quorum.Votes, side, v.Member, false).Plans()
		}
		for _, by := range slices.Concat(votes, []*cover.Merge{v.By}, covered.Also[v.Member]) {
			if by != nil && by.Partial {
				a.Approvers[votesKey(v.Member)] = lists.Union(a.Approvers[votesKey(v.Member)], []string{history.KeyOf(by)})
			}
		}
	}
}

// voteKeys returns the keys of the single approvals that count for some roots.
func (a *Apply) voteKeys(members []string) (keys []string) {
	for _, member := range members {
		keys = lists.Union(keys, a.Approvers[votesKey(member)])
	}
	return keys
}

// awaitingVotes returns the uncovered roots of a gate's plan. Single approvals of other plans can count for them.
func awaitingVotes(a *Apply, g GatedPlan) (members []string) {
	if g.Kind != applygates.Main && g.Kind != applygates.Root {
		return nil
	}
	for _, v := range a.Cover {
		if v.Status == report.Uncovered && g.Plan.Members[v.Member] != nil && !a.isHole(v.Member) {
			members = append(members, v.Member)
		}
	}
	return members
}

// withVotes adds to a gate's verdict the valid approvals that were given elsewhere and count for its roots.
func withVotes(a *Apply, v gate.Verdict, g GatedPlan, valid rootstate.Votes) gate.Verdict {
	counting := map[string]rootstate.Votes{}
	for _, member := range awaitingVotes(a, g) {
		keys := a.voteKeys([]string{member})
		counting[member] = valid.Where(func(vote rootstate.Vote) bool { return slices.Contains(keys, history.KeyOf(&vote.Merge)) })
	}
	return applygates.WithVotes(v, counting, max(1, a.ApprovalRule(g.Op, g.Name).MinApprovals))
}

// checkVotes returns why the single approvals that added up for some roots no longer suffice, or "".
func (k asker) checkVotes(ctx context.Context, snap *ledger.Snapshot, counts func(key string) bool) (string, error) {
	a := k.apply
	covering := a.current().Covering
	keys := slices.Concat(slices.Collect(maps.Keys(covering)), slices.Collect(maps.Keys(a.Covering)), a.Before.Covering)
	keys = slices.DeleteFunc(keys, func(key string) bool { return !history.IsVoteKey(key) || !counts(key) })
	if len(keys) == 0 {
		return "", nil
	}
	approvals := k.approvals()
	valid, err := approvals.Votes(ctx, snap, keys, a.current().Set.Side())
	if err != nil {
		return "", err
	}
	slices.Sort(keys)
	for _, key := range keys {
		if !slices.ContainsFunc(valid, func(v rootstate.Vote) bool { return history.KeyOf(&v.Merge) == key }) {
			return "the approval at " + history.NameOfVote(key) + " is no longer valid", nil
		}
	}
	return lacksQuorum(a, valid, approvals.Needed()), nil
}

// lacksQuorum returns a sentence about an unfinished root that no longer has enough approvals, or "".
func lacksQuorum(a *Apply, valid rootstate.Votes, needed int) string {
	p := a.current()
	for _, member := range p.State.Order {
		own := valid.Where(func(v rootstate.Vote) bool { return slices.Contains(p.Covering[history.KeyOf(&v.Merge)], member) })
		if len(own) > 0 && !p.State.Members[member].Status.Final() && !own.Suffice(member, needed) {
			return "the approvals of " + member + " are no longer enough"
		}
	}
	return ""
}
