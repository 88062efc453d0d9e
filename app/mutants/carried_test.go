package mutants

const estates = "TestUnapprovedCodeVoidsApproval|TestApproveWithoutReport|TestJobsReadComments"

// carried break the rules by which an approval counts for a later plan of its pull request.
var carried = []mutant{
	{name: "unapproved code on the base branch counts", file: "engine/cover/pull.go", old: "return o.Approved == nil", new: "return false", killers: "./app/usecase", run: estates},
	{name: "a push after the approval counts", file: "app/usecase/history.go", old: "t.replayed.sources[member] != t.Plan.Shown.Sources[member]", new: "false", killers: "./app/usecase", run: estates},
	{name: "another planner version counts", file: "app/usecase/history.go", old: "t.then.sources[member] != approved", new: "false", killers: "./app/usecase", run: estates},
	{name: "revoked code counts at the merge", file: "app/usecase/history.go", old: "if t.valid[r] {", new: "if true {", killers: "./app/usecase", run: estates},
	{name: "revoked code counts at the apply", file: "app/usecase/history.go", old: "return r.Op, err", new: `return "", err`, killers: "./app/usecase", run: estates},
	{name: "a root's settings are no input of its history", file: "app/usecase/revisions.go", old: "before.settings[member] != after.settings[member]", new: "len(before.settings) != len(after.settings)", killers: "./app/usecase", run: estates},
	{name: "a comment binds the newest head", file: "comments/note/shown.go", old: "p.After < written.Unix()", new: "true", killers: "./app/usecase", run: estates},
	{name: "a report of another head is approved", file: "app/usecase/handplan.go", old: "cmp.Or(a.Head, origin.Head) == origin.Head", new: "true", killers: "./app/usecase", run: estates},
}
