//go:build e2e || soak

package mutants

// jobs break the checks of CI jobs and ci serve.
var jobs = []mutant{
	{
		name: "jobs: a refused comment counts later", function: "unhandled",
		old: "len(replies) > 0 &&", new: "len(replies) > 0 && cmd.Verb != command.Approve &&", killers: "./app/cli", run: "TestCommentJobOnAnOpenPullRequest",
	},
	{
		name: "jobs: a schedule retries a failed apply", function: "Due",
		old: "n.unblocks() && last.News != n.Mark().News", new: "true", killers: "./app/cli", run: "TestScheduledApplyRunsOncePerApproval",
	},
	{
		name: "jobs: a request covers a fork's later heads", function: "PlanHeld",
		old: "r.Job.Requested == change.Head", new: "r.Job.Requested != \"\"", killers: "./app/cli", run: "TestServePlansAForkOnlyOnRequest",
	},
	{
		name: "comments: an approval counts for a plan that was shown later", function: "follows",
		old: "!a.Written.Before(g.Since.Truncate(time.Second))", new: "!a.Written.IsZero() && time.Second > 0", killers: "./engine/reconcile",
	},
	{
		name: "comments: a reader may run commands", function: "Admit",
		old: "case has < Writer:", new: "case has < Writer:\nreturn \"\"\ncase false:", killers: "./app/internal/e2e/scenarios", run: "TestRacedScenarios/commands/job",
	},
	{
		name: "comments: revoking a merged pull request misses its green gate", function: "selected",
		old: "q.pull().Revokes(", new: "gather.PullOf(engine.Change{}).Revokes(", killers: "./app/internal/e2e/scenarios", run: "TestScenarios/a_revocation/job",
	},
}
