//go:build e2e || soak

package mutants

const rootRules = "./engine/rootstate"

// quorums break the limits of approvals that add up, of approvals at gates, and of reverts.
var quorums = []mutant{
	{
		name: "quorum: one person counts twice", function: "People",
		old: "v.Approval.SamePerson(other.Approval)", new: "false", killers: rootRules, run: "TestVotesMeetAQuorum",
	},
	{
		name: "quorum: one key counts twice", function: "People",
		old: "other.Key == v.Key", new: "false", killers: rootRules, run: "TestVotesMeetAQuorum",
	},
	{
		name: "quorum: no plan needs the owners", function: "Suffice",
		old: "people[0].Lacks[root] == \"\"", new: "true", killers: rootRules, run: "TestVotesMeetAQuorum",
	},
	{
		name: "quorum: an author counts for their own merge", function: "Met",
		old: "!m.ApprovedBy(people.Names(), q.Needed)", new: "!m.ApprovedBy(people.Names(), 1)", killers: rootRules, run: "TestVotesMeetAQuorum",
	},
	{
		name: "quorum: a plan need not cover the fresh one", function: "Counting",
		old: "verdict.Status == cover.Covered", new: "verdict.Status != \"\"", killers: "./app/internal/e2e/stages", run: "TestAQuorumAddsUpAcrossPlans/a_half_for_other_code",
	},
	{
		name: "quorum: a revocation at the gate leaves a review", function: "votesFor",
		old: "revoked != \"\" ||", new: "revoked == \"never\" ||", killers: "./app/internal/e2e/stages", run: "TestAQuorumAddsUpAcrossPlans/a_review_from_before_a_revocation",
	},
	{
		name: "quorum: votes are not checked before a step", function: "checkVotes",
		old: "len(keys) == 0", new: "len(keys) >= 0", killers: "./app/internal/e2e/stages", run: "TestAQuorumAddsUpAcrossPlans/a_half_that_is_revoked_during",
	},
	{
		name: "quorum: a revoked half still approves code", function: "RelianceValid",
		old: "slices.Contains(gate.Names(slices.Concat(v.Counted, v.Partial)), r.Approver)", new: "true", killers: "./app/internal/e2e/stages", run: "TestAQuorumAddsUpRootByRoot/but_not_once_a_half",
	},
	{
		name: "quorum: any approval completes a hotfix", function: "Hotfix",
		old: "v.Gate == gate", new: "(v.Gate != \"\" || v.Gate == gate)", killers: "./app/internal/e2e/stages", run: "TestHalvesOfAHotfixAddUp",
	},
	{
		name: "quorum: the audit takes any approver", function: "vote",
		old: "r.ResolvedBy != g.Approver ||", new: "", killers: "./app/internal/e2e/stages", run: "TestAQuorumAddsUpAcrossPlans/a_review_and_a_gate",
	},
	{
		name: "gate: it approves later merges", function: "isBelow",
		old: "slices.Contains(v.OnTopOf, m.Commit)", new: "true", killers: "./app/internal/e2e/stages", run: "TestAGateApprovesTheMergesInItsPlan/nor_for_a_later_merge",
	},
	{
		name: "gate: it approves other roots", function: "Approving",
		old: "cover.Shows(v.Doc, root) && !v.Idle(root) && v.Sources[root] != \"\"", new: "true", killers: "./app/internal/e2e/stages", run: "TestAGateApprovesTheMergesInItsPlan/only_for_the_roots",
	},
	{
		name: "gate: its approval is not checked at the apply", function: "StillUnapproved",
		old: "return len(votes) > 0", new: "return len(votes) > 0 || len(q.Votes) == 0", killers: "./app/internal/e2e/stages", run: "TestAGateApprovesTheMergesInItsPlan/nor_if_it_is_revoked",
	},
	{
		name: "revert: an inexact one cancels", function: "reverts",
		old: "len(left) == 0", new: "len(left) >= 0", killers: "./app/internal/e2e/stages", run: "TestARevertCancelsAMergeForItsAuthors/not_if_it_is_inexact",
	},
	{
		name: "revert: it cancels a deployed merge", function: "OnlyUndoes",
		old: "effect != record.Undone &&", new: "false &&", killers: "./app/internal/e2e/stages", run: "TestARevertCancelsAMergeForItsAuthors/not_if_the_merge_was_deployed",
	},
	{
		name: "revert: it cancels the edit of a new input", function: "Adopt",
		old: "|| s.IsReverted(m.Commit, root)", new: "", killers: "./app/internal/e2e/stages", run: "TestARevertCancelsAMergeForItsAuthors/not_for_a_file",
	},
	{
		name: "revert: it cancels an applied merge", function: "cancelsEdits",
		old: "&& !r.HasApplied(root, reverted)", new: "", killers: rootRules, run: "TestARevertCancelsOnlyWhatHasNotRun",
	},
	{
		name: "revert: it cancels half an apply", function: "cancelsEdits",
		old: "started <= from &&", new: "false &&", killers: rootRules, run: "TestARevertCancelsOnlyWhatHasNotRun",
	},
	{
		name: "revert: dev may drop the trial of a root", function: "TrialRoots",
		old: "append([]string{root}, upstream...)", new: "upstream", killers: "./app/internal/e2e/stages", run: "TestDevRevertsOneOfTwoRoots",
	},
	{
		name: "revert: dev may drop the trial of an upstream root", function: "TrialRoots",
		old: "append([]string{root}, upstream...)", new: "[]string{root}", killers: rootRules, run: "TestTrialRoots",
	},
}
