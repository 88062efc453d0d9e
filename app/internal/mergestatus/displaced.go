package mergestatus

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// RewriteNotice says, in Markdown, that a force push removed a deployed commit from the branch.
func RewriteNotice(branch, env, missing string) string {
	return fmt.Sprintf("%s was rewritten or reset, and no longer has %s, which %s had deployed. Nothing applies until the plan of every root is approved, at the next green commit.",
		note.Inline(branch), note.Inline(project.Short(missing)), note.Inline(env))
}

// HistoryPlace locates an unapplied merge in the history of an environment's branch.
type HistoryPlace struct {
	Branch, Merge string
	// Line is the mainline, newest first.
	Line []string
	Env  rootstate.Env
	// Recorded reports that the merge has a record, and Contained that the branch has it through any parent.
	Recorded, Contained bool
	// AppliedSince reports that the last complete apply is of a commit that does not precede the merge.
	AppliedSince bool
}

// Displaced describes a merge that will get no apply of its own, because of a force push or a later complete apply. It
// returns the zero Wait for any other merge. ended reports that nothing more will happen to the merge.
func (p HistoryPlace) Displaced() (w Wait, ended bool) {
	tip := p.Line[0]
	base := p.Env.Base()
	position := slices.Index(p.Line, p.Merge)
	// A merge that the branch reaches only through a second parent was once on the mainline if it has a merge record.
	belongsOnLine := p.Recorded || !p.Contained
	removed := position < 0 && belongsOnLine
	passed := position >= 0 && slices.Contains(p.Line[:position+1], base)
	tipApplied := tip == base && p.Env.States.Rewrite == nil
	idle := tipApplied || len(p.Line) == 1
	lacks := p.Branch + " was rewritten or reset, and no longer has this merge"
	if p.Contained { // a pull request from before the rewrite has brought the old commits back
		lacks = p.Branch + " was rewritten or reset after this merge"
	}
	concerned := p.Recorded || removed
	switch missing := p.Env.Missing(p.Line); {
	case missing != "" && concerned:
		return Wait{ReasonRewritten, true, p.Branch + " was rewritten or reset; the next merge plans every root, and asks for an approval",
			RewriteNotice(p.Branch, p.Env.Name, missing) + " Merge or push any change.\n"}, false
	case removed && p.AppliedSince:
		return Wait{Description: "superseded: " + lacks + "; see the apply of " + project.Short(base)}, true
	case removed && idle:
		return Wait{ReasonRewritten, true, "not applied: " + lacks, "To apply this change, open a new pull request with it.\n"}, true
	case removed, passed && p.Env.States.Rewrite != nil:
		return Wait{ReasonRewritten, false, p.Branch + " was rewritten or reset; what remains of this change applies with " + project.Short(tip),
			"What remains of this change applies with the next green commit. See the checks and the status of " + note.Inline(project.Short(tip)) + ".\n"}, false
	case passed && p.Recorded && p.Env.Applied != nil:
		return Wait{Description: "superseded: a later commit was applied in full; see the apply of " + project.Short(base)}, true
	}
	return Wait{}, false
}

// EnvDeleted is the last state of a merge that waited in an environment which is no longer declared.
func EnvDeleted(env string) Wait {
	return Wait{ReasonDeclaration, true, "not applied: environment " + env + " is no longer declared",
		"To apply this change there, declare " + note.Inline(env) + " again. If its roots have moved to another environment, that one applies it.\n"}
}
