//go:build e2e || soak

package mutants

// decided break who opens a round, and what a gated wave rests on.
var decided = []mutant{
	{
		name: "round: who reviewed nothing opens it", function: "ReviewRule",
		old: "rule.NeedReview = true", new: "rule.NeedReview = false", killers: "./app/internal/e2e/soundness", run: "TestWithTheReviewRuleAnAuthorOpensNoRound",
	},
	{
		name: "green gate: who wrote a merge without a record opens it", function: "WholeRule",
		old: "if !recorded[m.Commit] {", new: "if !recorded[m.Commit] && m.PR != nil {", killers: "./app/internal/stages/applying", run: "TestUnderTheReviewRuleNobodyApprovesAMergeThatIsNotRecorded",
	},
	{
		name: "record: without a forge it names no author", function: "planCommit",
		old: "if p.ReviewRules && in.Client.Forge == nil {", new: "if p.ReviewRules && in.Client == nil {", killers: "./app/internal/stages/recording", run: "TestUnderTheReviewRuleNothingIsRecordedWithoutAForge",
	},
	{
		name: "wave: it applies though a merge's approval fell", function: "checkApprovals",
		old: "if p.Revoked {", new: "if false {", killers: "./app/internal/e2e/soundness", run: "TestAMainApprovalRevokedBetweenGatedWavesStopsTheLaterOnes",
	},
	{
		name: "apply: a green tag is believed where it begins", function: "measure",
		old: "t.Refusal, err = recheckGreen(ctx, in.Client, t.Commit, declaration)", new: "", killers: "./app/internal/stages/applying", run: "TestFailedCheckOverridesGreenTag",
	},
	{
		name: "apply: a green tag is believed before a step", function: "stillGreen",
		old: "return recheckGreen(ctx, client, a.State.Commit, ex.tip.declaration)", new: "return \"\", nil", killers: "./app/internal/stages/applying", run: "TestFailedCheckOverridesGreenTag",
	},
	{
		name: "apply: what an unfinished one changed is forgotten", function: "changes",
		old: "append([]string{sel.Base}, sel.Tried...)", new: "[]string{sel.Base}", killers: "./app/internal/stages/planning/selecting", run: "TestRevertOfUnfinishedApplyIsPlanned",
	},
	{
		name: "apply: only the newest unfinished one is known", function: "Unfinished",
		old: "append(slices.Clone(attempt.Started), attempt.Commit)", new: "[]string{attempt.Commit}", killers: "./engine/record", run: "TestUnfinished",
	},
	{
		name: "note: it goes by what was seen before another fact came", function: "takePrefetched",
		old: "generation != given.generation+1", new: "generation == 0", killers: "./app/internal/loop/reconciling", run: "TestPrefetchedReadsAreUsedUnlessAnEventCame",
	},
	{
		name: "a secret that is handed on is shown", function: "Mark",
		old: "|| hidden || containsSecret(o.Value, secrets)", new: "|| hidden && secrets == nil", killers: "./app/internal/stages/planning/upstream", run: "TestOutputContainingASecretIsSensitive",
	},
	{
		name: "a secret that could not be read hides nothing", function: "Mark",
		old: "|| hidden || containsSecret", new: "|| containsSecret", killers: "./app/internal/stages/planning/upstream", run: "TestOutputContainingASecretIsSensitive",
	},
	{
		name: "a secret further up is not read", function: "above",
		old: "next = append(next, from)", new: "", killers: "./app/internal/stages/planning/upstream", run: "TestIndirectUpstreamSecretsAreRead",
	},
	{
		name: "a plan takes the outputs for what their roots declare", function: "of",
		old: "u.Outputs = o.paths.Mark(names, u.Outputs, u.Errs)", new: "", killers: "./app/internal/e2e/soundness", run: "TestASecretThatIsHandedOnIsShownNowhere",
	},
}
