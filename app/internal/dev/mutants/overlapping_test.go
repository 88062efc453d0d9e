//go:build e2e || soak

package mutants

const overlaps = "TestOnlyApprovedCodeApplies|TestAnOvertakenGateCounts|TestAuthorsCannotApproveThrough|TestAppliesThatStopPartWay"

// overlapping break the rules that matter once merges overlap.
var overlapping = []mutant{
	{name: "a replacement covers a destroy", function: "finishesReplacement", old: `now.Action == changeset.Delete && now.Deposed != ""`, new: "now.Action == changeset.Delete", killers: "./engine/cover"},
	{name: "half a replacement needs no attempt", function: "finishesReplacement", old: "|| !then.attempted", new: "", killers: "./engine/cover"},
	{name: "an old approval covers the destroy of any object", function: "otherObject", old: `if approved == "" && now.object != "" &&`, new: "if false &&", killers: "./engine/cover"},
	{name: "an old approval covers any known part", function: "uncoveredAttributes", old: ":= now.hasEvidence && !then.hasEvidence", new: ":= false", killers: "./engine/cover"},
	{name: "a create may drop a value", function: "uncoveredAttributes", old: "if now.Action != changeset.Create {", new: "if true {", killers: "./engine/cover"},
	{name: "one unknown leaf covers a whole attribute", function: "covers", old: "case v.isUnknown():", new: "case countUnknown(v.unknown) > 0:", killers: "./engine/cover"},
	{name: "any list is a set", function: "coversAsSet", old: "countUnknown(now.unknown) >= v.open() ||", new: "", killers: "./engine/cover"},
	{name: "unsorted strings are a set", function: "coversAsSet", old: "|| !mayBeSet(now)", new: "", killers: "./engine/cover"},
	{name: "one approved element covers two", function: "matchAll", old: "!owned || assign(other, tried)", new: "!owned || other >= 0", killers: "./engine/cover"},
	{name: "outputs are not compared", function: "otherShownEffects", old: "uncoveredOutput(approved, now),", new: "", killers: "./engine/cover"},
	{name: "downloads are not compared", function: "otherDownload", old: " && a.Content == d.Content", new: "", killers: "./engine/cover"},
	{name: "an old approval of other code approves unpinned modules", function: "downloads", old: "terraform.OnlyPinned(now.downloads())", new: "now.downloads()", killers: "./engine/cover"},
	{name: "the hash leaves out the evidence", function: "Hash", old: `if sources == "" || len(s.Evidence) == 0 {`, new: "if true {", killers: "./engine/cover"},
	{name: "a revoked plan without changes approves code", function: "decideMember", old: `m.objection(now.Member.Member).Status == "" &&`, new: "", killers: "./engine/cover"},
	{name: "a plan without changes approves any code", function: "decideMember", old: " && m.approvesSource(then, now)", new: "", killers: "./engine/cover"},
	{name: "a plan without changes hides older ones", function: "decideMember", old: "!m.AtGate && !then.idle()", new: "!m.AtGate", killers: "./engine/cover"},
	{name: "a revoked first wave is never asked for again", function: "askAgain", old: `reason == ""`, new: `reason != "never"`, killers: "./app/internal/e2e/stages", run: "TestAGreenGateReplaces"},
	{name: "a hold is ignored", function: "judge", old: `why != ""`, new: "false", killers: "./engine/cover"},
	{name: "an author approves an included merge", function: "objection", old: "!other.ApprovedBy(m.Approvers, m.Quorum)", new: "false", killers: "./engine/cover"},
	{name: "a new name hides a root's merges", function: "WithNewNames", old: "len(present) > 0", new: "false", killers: "./app/internal/e2e/stages", run: "TestARename"},
	{name: "a check keeps its old name", function: "renameCommands", old: "then == now ||", new: "true ||", killers: "./app/internal/e2e/stages", run: "TestACheckIsRenamed"},
	{name: "a late push rides on the approval", function: "pushedLate", old: "lists.Among(files, differing)", new: "lists.Without(differing, differing)", killers: "./app/internal/e2e/stages", run: overlaps},
	{name: "a plan vouches for files that it did not read", function: "vouches", old: "if len(files) > 0 {", new: "if false {", killers: "./app/internal/e2e/stages", run: overlaps},
	{name: "a head alone vouches for unpinned modules", function: "onlyPinned", old: "terraform.OnlyPinned(all)", new: "all", killers: "./app/internal/e2e/stages", run: overlaps},
	{name: "the apply ignores included merges", function: "read", old: "append(unapproved, applygates.Unapproved(named, valid)...)", new: "append(unapproved, applygates.Unapproved(named, valid)[:0]...)", killers: "./app/internal/e2e/stages", run: overlaps},
	{name: "the record ignores included merges", function: "included", old: "len(in) > 0 && q.Policy.ReviewRules", new: "false", killers: "./app/internal/e2e/stages", run: overlaps},
	{name: "a revocation misses an overtaken gate", function: "revokedAfter", old: "if scope.Revokes(", new: "if false && scope.Revokes(", killers: "./app/internal/e2e/stages", run: overlaps},
	{name: "a line that is read late outlives its revocation", function: "checkRevocations", old: "if in.Scope.RevokesUnread(", new: "if false && in.Scope.RevokesUnread(", killers: "./app/internal/e2e/scenarios", run: "TestALostLine"},
	{name: "approvals are checked once for a wave", function: "ready", old: "ex.ask(ctx, unit)", new: "error(nil)", killers: "./app/internal/e2e/stages", run: overlaps},
	{name: "outputs are read with apply credentials", function: "executor", old: "ex.reader.Outputs()", new: "ex.session.Outputs()", killers: "./app/internal/e2e/stages", run: "TestUnapprovedCodeGetsNoApply"},
	{name: "a cancel holds nothing", function: "stop", old: "cancelled && !done", new: "cancelled && !done && false", killers: "./app/internal/e2e/stages", run: overlaps},
	{name: "an attempt forgets its approvers", function: "earlierApprovers", old: "if a.Unfinished == nil {", new: "if true {", killers: "./app/internal/e2e/stages", run: overlaps},
	{name: "a group runs the unapproved code of a member without changes", function: "NotRun", old: "delete(nothing, name)", new: "_ = name", killers: "./app/internal/stages/planning", run: "TestAGroupRuns"},
	{name: "a module's files are not hashed", function: "HashFiles", old: "strings.TrimPrefix(name, dir), content)", new: "strings.TrimPrefix(name, dir), content[:0])", killers: "./engine/drivers/terraform", run: "TestADownloadedModuleIsEvidence"},
}
