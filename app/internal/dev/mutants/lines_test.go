//go:build e2e || soak

package mutants

// approveLines are the mutants of the hash in the approve line, and of overtaken gates.
var approveLines = []mutant{
	{
		name: "line: the server ignores the hash", function: "Pick",
		old: "a.Sources == g.Sources", new: "true", killers: "./app/internal/loop/commands", run: "TestARefusedLineIsAnsweredWithOneThatCounts",
	},
	{
		name: "line: a shortened hash is ignored", function: "readPlan",
		old: "else if given {", new: "else if given && false {", killers: "./comments/command", run: "TestSourcesAreAFullHashOrNothingIsApproved",
	},
	{
		name: "line: a job ignores a comment's hash", function: "noteGates",
		old: "Sources: shown.Sources, ", new: "", killers: "./app/cli", run: "TestACommentIsForTheSourcesThatItNames",
	},
	{
		name: "line: a comment does not take the note's hash", function: "FromForge",
		old: "cmp.Or(sources, in.ShownSources)", new: "cmp.Or(sources)", killers: "./app/cli", run: "TestACommentIsForTheSourcesThatItNames",
	},
	{
		name: "line: the command line ignores the note's hash", function: "fromNote",
		old: "a.Sources == shown.Sources", new: "true", killers: "./app/cli", run: "TestACommentIsForTheSourcesThatItNames",
	},
	{
		name: "line: the note shows an approval of other sources", function: "readApproval",
		old: "v.Basis.Sources == plan.Sources", new: "true", killers: "./app/cli", run: "TestACommentIsForTheSourcesThatItNames",
	},
	{
		name: "line: a hash excuses an unknown head", function: "bindHead",
		old: `a.Head == "" && a.Sources != ""`, new: `a.Sources != ""`, killers: "./app/cli", run: "TestApprovalsGivenInDifferentWaysAddUp",
	},
	{
		name: "line: a waiting gate takes any hash", function: "WaitingFor",
		old: "!plan.has(snap, prefix, a.Sources)", new: "false", killers: "./app/cli", run: "TestAMovedModuleGetsALineThatOpensTheGate",
	},
	{
		name: "line: without a hash the newest plan is approved", function: "WaitingFor",
		old: "!plan.has(snap, prefix, p.Sources)", new: "false", killers: "./app/cli", run: "TestAMovedModuleGetsALineThatOpensTheGate",
	},
	{
		name: "line: an applied commit is approved", function: "overtaken",
		old: "env.IsApplied(c.SHA) &&", new: "false &&", killers: "./app/cli", run: "TestAnOvertakenGateCountsUntilItsCommitIsApplied",
	},
	{
		name: "line: an overtaken component gate is approved", function: "overtaken",
		old: "in.onlyForItsCommit(a)", new: "false", killers: "./app/cli", run: "TestAnOvertakenComponentGateIsRefusedWithTheCurrentLine",
	},
	{
		name: "line: a comment on an overtaken gate gets no reply", function: "concerns",
		old: "case !isGateCommand(cmd):", new: "case !isGateCommand(cmd), t.greenOps != nil && cmd.Op != t.greenOps[0]:\nif cmd.Op != \"\" {\nreturn false\n}", killers: "./app/cli", run: "TestACommentOnAnOutdatedGreenGateGetsTheCurrentLine",
	},
}
