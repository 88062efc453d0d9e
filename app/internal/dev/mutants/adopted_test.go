//go:build e2e || soak

package mutants

// adopted break the guards around rules that declare roots.
var adopted = []mutant{
	{name: "an edit of a rule destroys its root", function: "whyLeft", old: "if t.left {", new: "if t.left && false {", killers: "./app/internal/e2e/stages", run: "TestRulesThatMiss"},
	{name: "a guessed empty state applies", function: "UnconfirmedGuess", old: "len(guesses) == 0", new: "len(guesses) >= 0", killers: "./app/internal/e2e/stages", run: "TestRootRules"},
	{name: "merged roots may share a state", function: "SameStateAs", old: "own == nil ||", new: "own != nil || own == nil ||", killers: "./app/internal/e2e/stages", run: "TestRootRules"},
	{name: "an undeclared root passes the plan", function: "checkUndeclaredRoots", old: `sel.Scope.Onto != "" {`, new: `sel.Scope.Onto == "never" {`, killers: "./app/internal/e2e/stages", run: "TestRootRules"},
	{name: "environment variables are not approved", function: "sourceV2", old: "len(root.EnvVars) > 0", new: "len(root.EnvVars) < 0", killers: "./app/internal/e2e/stages", run: "TestRootRules"},
}
