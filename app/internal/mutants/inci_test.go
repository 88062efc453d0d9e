//go:build e2e || soak

package mutants

// inCI are the mutants of environments that a server runs in CI.
var inCI = []mutant{
	{
		name: "execution ci: a job that died is started again and again", function: "starts",
		old: "due && c != last", new: "due", killers: "./app/settle", run: "TestAnApplyJobStartsOnce",
	},
	{
		name: "execution ci: a failed job is restarted for an approval it has seen", function: "starts",
		old: "due && c != last", new: "c != last", killers: "./app/settle", run: "TestAnApplyJobStartsOnce",
	},
	{
		name: "execution ci: a note may name another head", function: "shownByJob",
		old: " || shown.Head != change.Head", new: "", killers: "./app/internal/e2e/conformance", run: "TestAJobsNote", slow: true,
	},
	{
		name: "execution ci: a note may name any base", function: "shownByJob",
		old: "err != nil || !onBranch", new: "err != nil && !onBranch", killers: "./app/internal/e2e/conformance", run: "TestAJobsNote", slow: true,
	},
	{
		name: "execution ci: a job counts what the server refused", function: "commands",
		old: "if r.Env.InCI() {", new: "if false {", killers: "./app/internal/e2e/conformance", run: "TestAJobsNote", slow: true,
	},
	{
		name: "execution ci: the server plans it too", function: "skips",
		old: " || in.ServerOnly && env.InCI()", new: "", killers: "./app/internal/e2e/conformance", run: "TestAnEnvironmentMovesToCI", slow: true,
	},
}
