package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
)

// After is the pull request's plan for the environment that applies first.
type After struct {
	Env string
	// Document is the plan for that environment, or nil if it is not available.
	Document *changeset.Document
}

// afterBlock says whether this plan makes the same change as that of the environment that applies first. It shows no
// values.
func afterBlock(in Input) string {
	first, own, env := in.After.Document, in.wholeReport().ChangeSet, Inline(in.After.Env)
	if in.After.Env == "" || in.Progress != "" || in.NothingDue || own == nil || len(in.Report.Members) == 0 {
		return ""
	}
	incomplete := func(m changeset.Member) bool { return m.Status == changeset.Failed || len(m.Holes) > 0 }
	switch {
	case first == nil:
		return "\n**Not compared with " + env + "**, whose plan was not available.\n"
	case slices.ContainsFunc(slices.Concat(first.Members, own.Members), incomplete):
		return "\n**Not compared with " + env + "**, because one of the plans is incomplete.\n"
	case len(first.Members) == 0:
		return "\n**Not tried in " + env + " first:** this pull request touches nothing there.\n"
	}
	diffs := changes.Across(first, own, in.After.Env, in.Report.Env)
	if len(diffs) == 0 {
		hidden := ""
		if slices.ContainsFunc(own.Entries, func(e changeset.Entry) bool {
			return slices.ContainsFunc(e.Attributes, func(a changeset.Attribute) bool { return a.Sensitive || a.Unknown })
		}) {
			hidden = " Sensitive and unknown values are not compared."
		}
		return "\n**The same resource changes as in " + env + "**, which applies first." + hidden + "\n"
	}
	const shown, room = 20, 3000
	var b strings.Builder
	b.WriteString("\n**Differs from the change in " + env + "**, which applies first:\n\n")
	for i, d := range diffs {
		if i == shown || b.Len() > room {
			fmt.Fprintf(&b, "- and %d more\n", len(diffs)-i)
			break
		}
		what := "different old or new values of " + nameList(d.Paths, 8)
		if d.Was != d.Now {
			what = actionOrNone(d.Now) + " here, " + actionOrNone(d.Was) + " in " + env
		}
		fmt.Fprintf(&b, "- %s in %s: %s\n", Inline(d.Name), Inline(d.Member), what)
	}
	return b.String() + "\nThe plan for " + Inline(in.Report.Env) + ":\n" // Markdown would join its list with this one
}

func actionOrNone(a changeset.Action) string {
	if a == "" {
		return "no change"
	}
	return article(a)
}
