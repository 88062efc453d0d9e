//go:build e2e || soak

package mutants

// rewrites break what protects an environment after a force push.
var rewrites = []mutant{
	{
		name: "rewrite: the approvals of later merges cover it", function: "authorise",
		old: "rewrite != nil && a.Release == nil", new: "rewrite != nil && a.Release != nil", killers: "./app/internal/e2e/scenarios", run: "TestRewrittenHistory",
	},
	{
		name: "rewrite: an older commit applies", function: "fenceRewrite",
		old: "older(line, r.Commit, commit)", new: "true", killers: "./engine/rootstate", run: "TestRestart",
	},
	{
		name: "rewrite: the earlier rules end", function: "rulesBefore",
		old: "return commits, err", new: "return []string{}, err", killers: "./app/internal/e2e/scenarios", run: "TestRewrittenHistory/the_earlier_rules.*/job",
	},
	{
		name: "rewrite: only changed roots are planned", function: "changes",
		old: "states.Rewrite.Base == sel.Base", new: "false", killers: "./app/internal/e2e/scenarios", run: "TestRewrittenHistory",
	},
}
