//go:build e2e || soak

package mutants

// environments break what an environment contains, and whose rules a state has.
var environments = []mutant{
	{
		name: "environment: its contents come from the tip", function: "WithContents",
		old: "p.Env.Components, p.Env.Vars = own.Components, own.Vars", new: "", killers: "./app/usecase", run: "TestContentsComeFromTheAppliedCommit",
	},
	{
		name: "environment: a merge is recorded with the tip's contents", function: "planCommit",
		old: "in.Site, p, l.commit.SHA)", new: "in.Site, p, in.Tip)", killers: "./app/usecase", run: "TestContentsComeFromTheAppliedCommit",
	},
	{
		name: "environment: it applies a commit that does not declare it", function: "measure",
		old: "t.absent = !declared;", new: "t.absent = !declared && t.Done;", killers: "./app/usecase", run: "TestContentsComeFromTheAppliedCommit",
	},
}
