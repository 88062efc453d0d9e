package note

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// outcomeRows lists how each change of a failed root ended, and the changes of earlier runs. The list may be
// cut, so destroys come first and changes that did not start come last.
func outcomeRows(in Input) []string {
	var losses, others, notStarted []string
	seen := map[string]bool{}
	add := func(c Settled, started bool) {
		action := actionWord(c.Action)
		if c.Action == changes.Move {
			action = "move to"
		}
		row := fmt.Sprintf("- **%s:** %s %s in %s\n", Text(c.Fate), action, Inline(changes.Name(c.Entry)), Inline(c.Member))
		switch {
		case seen[row]:
		case !started:
			notStarted = append(notStarted, row)
		case c.Action == changeset.Delete || c.Action == changeset.Replace:
			losses = append(losses, row)
		default:
			others = append(others, row)
		}
		seen[row] = true
	}
	for _, c := range in.Story.Settled {
		add(c, true)
	}
	for _, m := range in.Report.Members {
		for _, c := range m.Resources {
			if c.Outcome != "" {
				add(Settled{Entry: c.Entry(m.Member), Fate: c.Describe()}, c.Outcome != record.OutcomeNotStarted)
			}
		}
	}
	return slices.Concat(losses, others, notStarted)
}

// PartialCounts returns what to append to a status about the changes of an unfinished run, or "".
func PartialCounts(r report.Report) string {
	var done changeset.Document
	for _, m := range r.Members {
		if m.Status == report.MemberApplied && r.ChangeSet != nil {
			done.Entries = append(done.Entries, r.ChangeSet.EntriesOf(m.Member)...)
		}
		for _, c := range m.Resources {
			done.Entries = append(done.Entries, changeset.Entry{Action: c.Effect(changeset.Action(c.Action))})
		}
	}
	t := changes.Count(&done)
	if t.Create+t.Update+t.Replace+t.Delete == 0 {
		return ""
	}
	return fmt.Sprintf("; %d changed, %d destroyed or replaced", t.Create+t.Update+t.Replace, t.Delete+t.Replace)
}
