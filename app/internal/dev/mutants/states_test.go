//go:build e2e || soak

package mutants

// states break the rules of removed roots, and of plans made with the apply credentials.
var states = []mutant{
	{name: "an abandoned root is destroyed", function: "Abandons", old: "p.Config != nil &&", new: "false &&", killers: "./app/internal/e2e/stages", run: "TestRemovals/abandoned"},
	{name: "what a new root manages is destroyed", function: "checkTakenOver", old: `shared == ""`, new: "true", killers: "./app/internal/e2e/stages", run: "TestRemovals/what_a_new"},
	{name: "a destroy skips the component's gates", function: "Removal", old: "return s.Gate == nil", new: "return true", killers: "./app/internal/e2e/stages", run: "TestRemovals/the_component"},
	{name: "a root whose first apply failed is forgotten", function: "MayHaveRun", old: "p.States[root].Started == commits[i]", new: "false", killers: "./app/internal/e2e/stages", run: "TestRemovals/a_failed_first"},
	{name: "a reverted removal approves the next", function: "addSource", old: `"removed" + s.in.unapplied`, new: `"removed"`, killers: "./app/internal/e2e/stages", run: "TestRemovals/a_reverted"},
	{name: "each commit of a rebase merge is a landing", function: "Landings", old: "l.From = c.Merge.Base", new: "l.From = c.Parent", killers: "./app/internal/e2e/stages", run: "TestRemovals/a_rebase"},
	{name: "a step deletes what another step declares", function: "otherSteps", old: `!slices.Contains(related, ref.Step().Kind)`, new: `len(related) > 0`, killers: "./app/cli", run: "TestStepsRemoveWhatTheyDeployed/overlapping_move"},
	{name: "a removed step that does not prune is destroyed", function: "whyStepStays", old: "!last.Prunes()", new: `false`, killers: "./app/cli", run: "TestStepsRemoveWhatTheyDeployed/without_pruning"},
	{name: "a step forgets all but its last failed commit", function: "recordStep", old: `slices.Clone(runs.Started)`, new: `nil`, killers: "./app/cli", run: "TestStepsRemoveWhatTheyDeployed/revert_of_two_failures"},
	{name: "a step owns what an unapproved merge declares", function: "recordStep", old: `case use.Started:`, new: `case true:`, killers: "./app/cli", run: "TestStepsRemoveWhatTheyDeployed/revert_of_an_unapproved"},
	{name: "a renamed step is no longer frozen", function: "statelessKind", old: "s.RemovalOf(ref) != nil", new: `false`, killers: "./app/cli", run: "TestStepsRemoveWhatTheyDeployed/rename_of_a_frozen"},
	{name: "a step forgets what a run deployed", function: "stepRecords", old: `len(started)+len(l.unchanged) == 0`, new: `len(started) >= 0`, killers: "./app/cli", run: "TestStepsRemoveWhatTheyDeployed/revert_of_a_run"},
	{name: "a step whose files move counts as removed", function: "successorAmong", old: `hasMoved(old.files, step.files)`, new: `false`, killers: "./app/cli", run: "TestStepsRemoveWhatTheyDeployed"},
	{name: "policies skip other kinds", function: "runPolicies", old: `len(checks) == 0 ||`, new: `true ||`, killers: "./app/cli", run: "TestPoliciesAndHolesOfOtherKinds"},
	{name: "any plan with the apply credentials applies", function: "CompareReplanned", old: "if covered {", new: "if covered || true {", killers: "./app/internal/e2e/stages", run: "TestPlansWithTheApplyCredentials/another"},
}
