//go:build e2e || soak

package mutants

// inCI are the mutants of environments that a server runs in CI.
var inCI = []mutant{
	{
		name: "execution ci: a job that died is started again and again", function: "Due",
		old: "case a.Started:", new: "case false:", killers: "./engine/reconcile", run: "TestApplyIsDue",
	},
	{
		name: "execution ci: a failed job is restarted for an approval it has seen", function: "Due",
		old: "a.Last != Stopped || a.Changed", new: "true", killers: "./engine/reconcile", run: "TestApplyIsDue",
	},
	{
		name: "execution ci: a note may name another head", function: "validShown",
		old: " || q.Job == nil && shown.Head != q.change.Head", new: "", killers: "./app/internal/e2e/conformance", run: "TestAJobsNote",
	},
	{
		name: "execution ci: a note may name any base", function: "validShown",
		old: "IsAncestor(ctx, shown.Base, tip)", new: "IsAncestor(ctx, tip, tip)", killers: "./app/internal/e2e/conformance", run: "TestAJobsNote",
	},
	{
		name: "execution ci: a job counts what the server refused", function: "concerns",
		old: "case own.InCI() &&", new: "case false && own.InCI() &&", killers: "./app/internal/e2e/conformance", run: "TestAJobsNote",
	},
	{
		name: "execution ci: the server plans it too", function: "skips",
		old: "in.ServerOnly && env.InCI()", new: "false", killers: "./app/internal/e2e/conformance", run: "TestAnEnvironmentMovesToCI",
	},
}
