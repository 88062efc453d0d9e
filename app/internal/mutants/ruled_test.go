//go:build e2e || soak

package mutants

// ruled break policies and owners.
var ruled = []mutant{
	{name: "one owner counts twice", function: "meet", old: "slices.Contains(n.Given, who)", new: "false", killers: "./engine/gate"},
	{name: "an owner approves another plan of the root", function: "saw", old: "then.Fingerprint == n.Fingerprint", new: "then.Member == n.Member", killers: "./engine/gate"},
	{name: "a waiver is for every finding", function: "MayMeet", old: "r.Waives != n.Finding", new: `r.Waives == ""`, killers: "./engine/gate"},
	{name: "a revoked waiver counts at another gate", function: "relatedActs", old: "l.Timestamp >= r.Timestamp", new: "false", killers: "./engine/gate"},
	{name: "roots of two credentials entries are grouped", function: "settle", old: "&& g.sameCredentials(i, j)", new: "", killers: "./engine/compose"},
	{name: "a new denial is covered", function: "newObjection", old: "now.evidence == nil", new: "true", killers: "./engine/gate"},
	{name: "a merge approves in any environment", function: "ineligible", old: "!q.Rule.MergeApproves", new: "false", killers: "./engine/gate"},
	{name: "rules change without their owners", function: "heldRules", old: `m.ApprovedSources[project.RulesMember] != ""`, new: `project.RulesMember != ""`, killers: "./app/internal/e2e/scenarios", run: "TestRules/rules_removed.*/job", slow: true},
}
