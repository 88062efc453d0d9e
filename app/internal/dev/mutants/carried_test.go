//go:build e2e || soak

package mutants

const estates = "TestUnapprovedCodeVoidsApproval|TestApproveWithoutReport|TestJobsReadComments"

// carried break the rules by which an approval counts for a later plan of its pull request.
var carried = []mutant{
	{name: "unapproved code on the base branch counts", function: "AllApproved", old: "return o.Approved == nil", new: "return false", killers: "./app/internal/e2e/stages", run: estates},
	{name: "a push after the approval counts", function: "trace", old: "t.replayed.Sources[member] != t.Plan.Shown.Sources[member]", new: "false", killers: "./app/internal/e2e/stages", run: estates},
	{name: "another planner version counts", function: "trace", old: "t.then.Sources[member] != approved", new: "false", killers: "./app/internal/e2e/stages", run: estates},
	{name: "revoked code counts at the merge", function: "checkMerge", old: "t.merges[m.Commit] = v", new: "if !v.Open { v = gate.Verdict{Open: true, Basis: &gate.Record{}} }; t.merges[m.Commit] = v", killers: "./app/internal/e2e/stages", run: estates},
	{name: "revoked code counts at the apply", function: "invalidDependency", old: "return reliance.Op, err", new: `return "", err`, killers: "./app/internal/e2e/stages", run: estates},
	{name: "a root's settings are no input of its history", function: "Changed", old: "before.settings[member] != after.settings[member]", new: "len(before.settings) != len(after.settings)", killers: "./app/internal/e2e/stages", run: estates},
	{name: "a comment binds the newest head", function: "ShownAt", old: "p.After < written.Unix()", new: "true", killers: "./app/internal/e2e/stages", run: estates},
	{name: "a report of another head is approved", function: "plan", old: "cmp.Or(a.Head, origin.Head) == origin.Head", new: "true", killers: "./app/internal/e2e/stages", run: estates},
}
