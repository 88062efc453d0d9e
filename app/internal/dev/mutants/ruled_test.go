//go:build e2e || soak

package mutants

// ruled break policies and owners.
var ruled = []mutant{
	{name: "one owner counts twice", function: "endorsements", old: "slices.ContainsFunc(given, byThem)", new: "slices.ContainsFunc(given[:0], byThem)", killers: "./engine/gate"},
	{name: "an owner approves another plan of the root", function: "givenForNeed", old: "then.Fingerprint == n.Fingerprint", new: "then.Member == n.Member", killers: "./engine/gate"},
	{name: "a waiver is for every finding", function: "MayMeet", old: "r.Waives != n.Finding", new: `r.Waives == ""`, killers: "./engine/gate"},
	{name: "a revoked waiver counts at another gate", function: "relatedActs", old: "l.Timestamp >= r.Timestamp", new: "false", killers: "./engine/gate"},
	{name: "roots of two credentials entries are grouped", function: "settle", old: "&& g.sameCredentials(i, j)", new: "", killers: "./engine/compose"},
	{name: "a new denial is covered", function: "unwaived", old: "now.evidence == nil", new: "true", killers: "./engine/gate"},
	{name: "waivers add up", function: "unwaived", old: "len(plans) == 1", new: "true", killers: "./app/internal/e2e/stages", run: "TestOnlyTheFreshPlansDenialsCount"},
	{name: "an owner counts for their own merge", function: "meet", old: `n.NotBy == ""`, new: "true", killers: "./engine/gate"},
	{name: "a new root has no past", function: "Adopt", old: "len(commits) == 0", new: "true", killers: "./app/internal/e2e/stages", run: "TestARootCarriesWhatItBeginsToUse"},
	{name: "dev may roll a setting back", function: "inSettings", old: "len(restored) > 0", new: "false", killers: "./app/internal/e2e/stages", run: "TestSettingsThatAnEarlierEnvironmentDrops"},
	{name: "a merge approves in any environment", function: "ineligible", old: "q.Rule.MergeApproves", new: "true", killers: "./engine/gate"},
	{name: "a changed file needs no owner", function: "needsOf", old: "p.ChangedInputs(m.Member)", new: "nil", killers: "./engine/gate"},
	{name: "a later merge stands in for the owner of a file", function: "AsksFor", old: "slices.Equal(asked.Owners, n.Owners)", new: "true", killers: "./engine/rootstate"},
	{name: "an earlier gate stands in for the owner of a file", function: "RequireFileOwners", old: "slices.Index(r.Commits, p.Commit) > at", new: "false", killers: "./engine/rootstate"},
	{name: "a file loses its owner unasked", function: "fileChanges", old: "hasRule(ofLaterFiles, r)", new: "true", killers: "./engine/drivers/declare"},
	{name: "conftest's settings are no part of a policy", function: "loadConftest", old: "[]string{file}", new: `[]string{""}`, killers: "./engine/drivers/declare"},
	{name: "rules change without their owners", function: "approvesRules", old: `m.ApprovedSources[project.RulesMember] != ""`, new: `project.RulesMember != ""`, killers: "./app/internal/e2e/scenarios", run: "TestRules/rules_removed.*/job"},
}
