//go:build e2e || soak

package mutants

// verified break what keeps a command due, and its scripts approved.
var verified = []mutant{
	{
		name: "verify: an empty plan counts as passed", function: "skipPassed",
		old: "|| !p.in.hasPassed(m)", new: "", killers: "./app/internal/e2e/scenarios", run: "TestAFailedVerifyStaysDue/job",
	},
	{
		name: "verify: an onFailure script is no part of the source", function: "watchFailures",
		old: "s.watched[name] = globs", new: "s.watched[name] = globs[:0]", killers: "./app/internal/e2e/scenarios", run: "TestOnFailureRunsOnlyApprovedCode",
	},
}
