package mergestatus

import (
	"strings"
	"time"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
)

// ChecksPatience is how long required checks may take to start.
const ChecksPatience = 15 * time.Minute

// NotGreen has the facts about a merge that is not part of any green commit yet.
type NotGreen struct {
	Green  project.Green
	Commit string
	// Revoked reports that the commit's green tag was revoked. Failed names the checks that had failed when the tags were
	// last updated.
	Revoked bool
	Failed  []string
	// Late has the checks of the branch's tip, once that is older than ChecksPatience.
	Late *green.Waits
	Tip  string
	// Tagged reports that this server pushes the green tags.
	Tagged bool
}

// Wait names the checks that the merge waits for.
func (n NotGreen) Wait() Wait {
	short := project.Short(n.Commit)
	merge := "The merge, " + note.Inline(short) + ", "
	pending := Wait{Reason: ReasonChecks, Description: "waits for the checks of " + short}
	switch {
	case n.Revoked:
		return Wait{ReasonChecksFailed, true, short + " was revoked and is not green; the next green commit includes this change",
			merge + "was revoked: it is not green, and re-running its checks does not change that. The next green commit includes this change.\n"}
	case len(n.Failed) > 0:
		return failedChecks(n.Commit, n.Failed, merge)
	case n.tipIsStuck():
		return n.late()
	case n.Green.OnMerge:
		pending.Description = "merged as " + short + "; its apply has not started"
		return pending
	}
	var required []string
	for _, phase := range n.Green.Require {
		required = append(required, n.Green.Phases[phase].Runs...)
	}
	pending.Details = merge + "waits for its required checks: " + note.Inline(strings.Join(required, ", ")) + ".\n"
	return pending
}

// tipIsStuck reports whether the branch's tip is overdue and will not become green by itself.
func (n NotGreen) tipIsStuck() bool {
	if n.Late == nil || len(n.Late.Running) > 0 {
		return false
	}
	return !n.Tagged || len(n.Late.Failed)+len(n.Late.Missing) > 0
}

// late explains a tip that has no running check and no green tag.
func (n NotGreen) late() Wait {
	short := project.Short(n.Tip)
	tip := "The newest commit, " + note.Inline(short) + ", "
	switch {
	case len(n.Late.Failed) > 0:
		return failedChecks(n.Tip, n.Late.Failed, tip)
	case len(n.Late.Missing) > 0:
		names := firstCheckNames(n.Late.Missing)
		return Wait{ReasonChecksMissing, true, short + " is not green: " + names + " did not start",
			tip + "is not green: " + note.Inline(names) + " did not start within 15 minutes. CI does not run for a commit with `[skip ci]`, " +
				"or for one that a workflow's own token pushed. Start the checks by hand, or merge another change. If a check was renamed, correct `ci.green`.\n"}
	}
	return Wait{ReasonChecksMissing, true, short + " has passed its checks, but has no green tag; run chant ci tick",
		tip + "has passed its checks, but has no green tag. Run `chant ci tick` in CI, or set `x-bot.tick` so that the server pushes the tags.\n"}
}

func failedChecks(commit string, failed []string, subject string) Wait {
	names := firstCheckNames(failed)
	return Wait{ReasonChecksFailed, true, project.Short(commit) + " is not green: " + names + " failed",
		subject + "is not green: " + note.Inline(names) + " failed. Re-run the check, or merge a fix.\n"}
}

func firstCheckNames(names []string) string { return strings.Join(names[:min(len(names), 10)], ", ") }
