package waiting

import (
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
)

// Ahead is the facts about an environment that applies first, and that a merge waits for.
type Ahead struct {
	Env, Branch string
	// Missing is a commit that it has deployed and the branch lacks. Rewrite is the new tip that it has yet to approve.
	Missing, Rewrite string
	// Push is an awaited commit without a pull request, which it has not applied.
	Push string

	OnMerge, ByJob bool
	// Status names its apply status, and Green is the commit that has it.
	Status, Green string
	// NotGreen is why no green commit includes the rewrite or the push.
	NotGreen Wait
	// Run is why the apply that includes it has not finished, or "" without one. Verdict says so in a line.
	Run          Reason
	Verdict, URL string
}

// Step returns the cause of the wait and what ends it, in Markdown. It returns "" if only pull requests
// are awaited, because their own notes have the step.
func (a Ahead) Step() string {
	env := note.Inline(a.Env)
	switch {
	case a.Missing != "":
		return RewriteNotice(a.Branch, a.Env, a.Missing) + " Merge or push any change.\n"
	case a.Rewrite != "":
		return env + " applies first, and has not applied " + note.Inline(a.Branch) + " since it was rewritten. " + a.next()
	case a.Push != "":
		return env + " applies first, and has not applied " + note.Inline(project.Short(a.Push)) + ", which has no pull request. " + a.next()
	}
	return ""
}

// next gives no approve line, because the note does not have the plan that it would approve.
func (a Ahead) next() string {
	status := "the status " + note.Inline(a.Status) + " of " + note.Inline(project.Short(a.Green))
	page := "the page that " + status + " links to"
	if link := note.Link("its run page", a.URL); link != "" {
		page = link
	}
	switch {
	case a.Run == Approval:
		return "Its plan needs an approval: review it on " + page + ", and post the approve line from there on this pull request.\n"
	case a.Run == Failed:
		return "Its apply has stopped: see " + page + ". Comment " + note.Inline("chant apply "+a.Env) + " to try again, or merge a fix.\n"
	case a.Run == Applying:
		return "Its apply is in progress: see " + page + ".\n"
	case a.Run != "":
		return "Its apply is held (" + note.Text(a.Verdict) + "): see " + page + ".\n"
	case a.NotGreen.Details != "":
		return a.NotGreen.Details
	case !a.OnMerge:
		return "It does not apply on merge, so someone has to apply " + note.Inline(project.Short(a.Green)) + " there.\n"
	case a.ByJob:
		return "A CI job applies it: see " + status + ".\n"
	}
	return "Its apply has not started: see " + status + ".\n"
}
