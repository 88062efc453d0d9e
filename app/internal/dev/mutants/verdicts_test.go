//go:build e2e || soak

package mutants

// verdicts break which approvals a gate counts.
var verdicts = []mutant{
	{
		name: "verdict: sources are not compared", function: "compare",
		old: "v.Cover, reason = q.checkPlan(", new: "v.Cover, _ = q.checkPlan(", killers: "./engine/gate",
	},
	{
		name: "verdict: any approval covers a pull request", function: "compare",
		old: "f.Pull != nil && f.Pull.Counts()", new: "f.Pull != nil", killers: "./engine/gate",
	},
	{
		name: "verdict: approvals of different sources add up", function: "sameSubject",
		old: "&& a.Sources == b.Sources", new: "", killers: "./engine/gate",
	},
	{
		name: "verdict: one person counts twice", function: "supporters",
		old: "slices.ContainsFunc(out, b.SamePerson)", new: "false", killers: "./engine/gate",
	},
	{
		name: "verdict: write permission is not needed", function: "check",
		old: "if !account.CanWrite {", new: "if false {", killers: "./engine/gate",
	},
	{
		name: "verdict: an approval after the merge counts", function: "inadmissible",
		old: "r.Timestamp > f.MergedAt", new: "false", killers: "./engine/gate",
	},
}
