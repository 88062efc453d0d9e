package mergestatus

import (
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
)

// Target explains why no apply has started for a merge. The code that starts applies fills it in.
type Target struct {
	// Commit is the newest green commit, and Merge the commit of the merge. Includes reports that Commit contains Merge.
	Commit, Merge string
	Includes      bool
	// Refused says why no commit can be applied. NotGreen says why the green tag of Commit does not count.
	Refused, NotGreen string
	// NotOnMerge is why applyOnMerge has not taken effect.
	NotOnMerge string
	ByJob      bool
}

// Wait returns the reason that the facts give, or Unknown.
func (t Target) Wait() Wait {
	short := project.Short(t.Commit)
	switch {
	case t.Refused != "":
		return Wait{ReasonDeclaration, true, t.Refused, "No apply starts: " + note.Text(t.Refused) + ".\n"}
	case !t.Includes:
		return Wait{Reason: ReasonChecks, Description: "waits for the checks of " + project.Short(t.Merge)}
	case t.NotGreen != "":
		return Wait{ReasonChecksFailed, true, t.NotGreen, note.Text(t.NotGreen) + ". Re-run the checks, or merge a fix.\n"}
	case t.NotOnMerge != "":
		return Wait{Reason: ReasonDeclaration, Description: t.NotOnMerge}
	case t.ByJob:
		return Wait{Reason: ReasonInJob, Description: short + " is green; a CI job applies it, see that commit's status"}
	}
	return Wait{ReasonUnknown, true, short + " is green, and chant does not know why it has not applied; comment chant apply",
		"chant does not know why " + note.Inline(short) + " has not applied, which is a fault in chant. The operator finds it in the log. " +
			"Comment `chant apply`, or merge another change.\n"}
}
