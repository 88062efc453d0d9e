//go:build e2e || soak

package mutants

// aged break the rules of pruning and of redactions.
var aged = []mutant{
	{name: "a pruned comment runs again", function: "HandleSince", old: "q.comment.CreatedAt.Before(since)", new: "false", killers: "./app/internal/reconciling", run: "TestACommentFromBefore"},
}
