//go:build e2e || soak

package mutants

// aged break the rules of pruning and of redactions.
var aged = []mutant{
	{name: "an answered command runs again", function: "unanswered", old: "!isStop(cmd)", new: "false", killers: "./app/internal/loop/commands", run: "TestAnAnsweredCommand"},
	{name: "a pruned comment runs again", function: "Handle", old: "q.comment.CreatedAt.Before(since)", new: "false", killers: "./app/internal/loop/commands", run: "TestACommentFromBefore"},
	{name: "a needed green tag is pruned", function: "Prunable", old: "needed[c.SHA] ||", new: "false ||", killers: "./engine/green", run: "TestPrunable"},
	{name: "a claimed provider is removed", function: "Trim", old: "!claimed(it.cache.claims(it.id))", new: "true", killers: "./engine/drivers/terraform/internal/providers", run: "TestTrim"},
	{name: "a redaction renames an author", function: "File", old: "isPlan || isFree(path, at)", new: "true", killers: "./app/internal/stages/redacting", run: "TestValues"},
	{name: "a redacted plan is stored again", function: "after", old: "next.isRedacted(f.Path)", new: "false", killers: "./app/internal/stages/auditing", run: "TestARedactedValue"},
	{name: "an ordinary push counts as a redaction", function: "vouch", old: "_, sound = ledger.Unwrap(data)", new: "_, _ = ledger.Unwrap(data)", killers: "./app/internal/stages/auditing", run: "TestARedactionHides"},
	{name: "a redaction loses a waiver", function: "withWaivedIDs", old: "len(r.findings) == 0", new: "true", killers: "./app/internal/stages/auditing", run: "TestAWaiverStill"},
}
