//go:build e2e || soak

package mutants

// environments break what an environment contains, and whose rules a state has.
var environments = []mutant{
	{
		name: "environment: its contents come from the tip", function: "WithContents",
		old: "p.Env.Components = own.Components\np.Env.Vars = own.Vars", new: "", killers: "./app/internal/e2e/stages", run: "TestContentsComeFromTheAppliedCommit",
	},
	{
		name: "environment: a merge is recorded with the tip's contents", function: "planCommit",
		old: "in.Client, merged, l.commit.SHA)", new: "in.Client, merged, in.Tip)", killers: "./app/internal/e2e/stages", run: "TestContentsComeFromTheAppliedCommit",
	},
	{
		name: "environment: it applies a commit that does not declare it", function: "measure",
		old: "if !declared {", new: "if !declared && t.Done {", killers: "./app/internal/e2e/stages", run: "TestContentsComeFromTheAppliedCommit",
	},
	{
		name: "environment: a trial that was disabled before the merge is skipped", function: "lostSince",
		old: "commit == m.Base", new: "true", killers: "./app/internal/e2e/stages", run: "TestWhatEarlierEnvironmentsHoldUp",
	},
	{
		name: "environment: a deleted one's rules are lost", function: "inherit",
		old: "case len(lost) > 0:", new: "case len(lost) < 0:", killers: "./app/internal/e2e/stages", run: "TestAStateKeepsItsRules",
	},
	{
		name: "environment: a rename needs no approval", function: "inherit",
		old: "s.move(c, root, former)", new: "", killers: "./app/internal/e2e/stages", run: "TestAStateKeepsItsRules",
	},
	{
		name: "environment: skipping a state makes it its owner", function: "dropOwned",
		old: "Envs(s.Env.Name), former.Name)", new: `Envs(s.Env.Name), "")`, killers: "./app/internal/e2e/stages", run: "TestAStateKeepsItsRules",
	},
	{
		name: "environment: a held move does not stop the apply", function: "SelectChanged",
		old: "!= nil && sel.Scope.ForApply", new: "!= nil && !sel.Scope.ForApply", killers: "./app/internal/e2e/stages", run: "TestAStateKeepsItsRules",
	},
	{
		name: "environment: a new one had its components all along", function: "movesFrom",
		old: "then[i].Components = []string{}", new: "", killers: "./app/internal/e2e/stages", run: "TestAStateKeepsItsRules",
	},
	{
		name: "environment: a disabled component moves without an approval", function: "movesFrom",
		old: "len(gained) > 0 && c.Disabled:", new: "len(gained) < 0:", killers: "./app/internal/e2e/stages", run: "TestAStateKeepsItsRules",
	},
	{
		name: "environment: the default one drops the rules of its name", function: "hold",
		old: "guards.Beside(t.Policy, held...)", new: "guards.Beside(t.Policy)", killers: "./app/internal/e2e/stages", run: "TestAStateKeepsItsRules",
	},
	{
		name: "environment: applyOnMerge needs no approval", function: "whenApplies",
		old: "!old.ApplyOnMerge && now.ApplyOnMerge", new: "false", killers: "./engine/project", run: "TestAWeakerRuleHolds",
	},
	{
		name: "environment: a new one drops the review rule", function: "settingsBefore",
		old: "old.RequireReview = d.ReviewRules", new: "_ = d", killers: "./engine/project", run: "TestANewEnvironment",
	},
	{
		name: "environment: a new one needs no approval of the others", function: "acceptsAdded",
		old: "!approvesRules(*theirs)", new: "false", killers: "./app/internal/e2e/scenarios", run: "TestEnvironmentsChange",
	},
	{
		name: "environment: a new one skips older roots", function: "compare",
		old: "!had && has &&", new: "false && has &&", killers: "./app/internal/e2e/scenarios", run: "TestEnvironmentsChange/an_added_environment.*/job",
	},
	{
		name: "environment: a new name forgets unapplied merges", function: "sinceAdded",
		old: "max(count, i)", new: "max(count, -i)", killers: "./app/internal/stages/recording",
	},
	{
		name: "environment: a new name forgets them after a rewrite", function: "sinceAdded",
		old: "max(count, len(unapplied))", new: "max(count, -len(unapplied))", killers: "./app/internal/stages/recording",
	},
	{
		name: "environment: a fast-forward hides unrecorded merges", function: "mayHideMerges",
		old: "fastForward := l.merged &&", new: "fastForward := false &&", killers: "./app/internal/e2e/scenarios", run: "TestFastForwardAfterAnUpdate/a_merge_becomes.*/job",
	},
	{
		name: "environment: any list of approvers is as strict", function: "widerApprovers",
		old: "list != nil && within(list, old.Approvers)", new: "list != nil", killers: "./engine/project", run: "TestLostRules",
	},
	{
		name: "environment: a change to a disabled component is not named", function: "reach",
		old: "range queue { reached[name] = true", new: "range queue { reached[name] = !disabled[name]", killers: "./app/internal/e2e/stages", run: "TestADisabledComponentIsNamed",
	},
	{
		name: "drift: an approval outlives a check without drift", function: "endCorrection",
		old: "len(files) == 0", new: "len(files) >= 0", killers: "./app/internal/e2e/stages", run: "TestACleanCheckEndsTheApprovalOfACorrection",
	},
	{
		name: "drift: a check that finds drift ends the correction", function: "endNeedless",
		old: "len(result.With(InSync)) == len(result.Members)", new: "len(result.Members) >= 0", killers: "./app/internal/e2e/stages", run: "TestACleanCheckEndsTheApprovalOfACorrection",
	},
}
