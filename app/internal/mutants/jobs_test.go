//go:build e2e || soak

package mutants

// jobs break the checks of CI jobs and ci serve.
var jobs = []mutant{
	{
		name: "jobs: a refused comment counts later", function: "readComment",
		old: "!answered ||", new: "!answered || true ||", killers: "./app/cli",
	},
	{
		name: "jobs: a schedule retries a failed apply", function: "Due",
		old: "*last != mark", new: "true", killers: "./app/cli",
	},
	{
		name: "jobs: a request covers a fork's later heads", function: "plan",
		old: "s.Requested != change.Head", new: `s.Requested == ""`, killers: "./app/cli",
	},
}
