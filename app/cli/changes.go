package cli

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// printChanges prints a member's changes with their attributes.
func (term printer) printChanges(r report.Report, member, indent string) {
	own := &changeset.Document{Entries: r.ChangeSet.EntriesOf(member)}
	renderer := changes.NewRenderer(own, map[string]report.Details{member: r.Details[member]})
	renderer.Complete = true
	for _, block := range renderer.Blocks(own.Entries) {
		title := block.Title()
		if len(block) == 1 {
			title = changes.Title(block[0])
		}
		term.sayf("%s%s", indent, title)
		for _, line := range renderer.Lines(block) {
			term.sayf("%s    %s", indent, line)
		}
	}
	term.printDetails(r, member)
}

// planAt returns the plan that waits at the gate of a round or a wave. It is empty unless the gate waits.
func planAt(asked []note.Asked, gate string, status report.WaveStatus) report.Report {
	i := slices.IndexFunc(asked, func(a note.Asked) bool { return a.Gate == gate })
	if i < 0 || status != report.WaveWaiting {
		return report.Report{ChangeSet: &changeset.Document{}}
	}
	return report.Report{ChangeSet: asked[i].Document, Details: asked[i].Details}
}

const toApprove = "to approve it: "

// sayOffer prints what a plan destroys and runs, and then the command that approves it.
func (term printer) sayOffer(indent, label string, o note.Offer) {
	term.sayHighlights(indent, o)
	term.sayf("%s%s%s", indent, label, o.Command())
}

func (term printer) sayHighlights(indent string, o note.Offer) {
	for _, line := range o.Text() {
		term.sayf("%s! %s", indent, line)
	}
}

// offerAt pairs an approve command with the plan at its gate. known is false if asked lacks that plan.
func offerAt(asked []note.Asked, line report.Line) (_ note.Offer, known bool) {
	i := slices.IndexFunc(asked, func(a note.Asked) bool { return a.Gate == line.Gate })
	if i < 0 {
		return note.Offer{}, false
	}
	return note.NewOffer(line, asked[i]), true
}

// printDetails names the changes that a member's counts leave out.
func (term printer) printDetails(r report.Report, member string) {
	for _, e := range r.ChangeSet.EntriesOf(member) {
		if e.Importing {
			term.sayf("    import %s", e.Address)
		} else if e.Forgets() {
			term.sayf("    forget %s", e.Address)
		}
	}
	for _, action := range r.ChangeSet.SideEffectsOf(member) {
		term.sayf("    run %q", action.Address)
	}
	if slices.Contains(r.NoState, member) {
		term.sayf("    this root has no state yet")
	}
	d := r.Details[member]
	for _, action := range d.Actions {
		term.sayf("    arguments of %s: %s", action.Address, changes.Arguments(action))
	}
	for _, move := range d.Moved {
		term.sayf("    move %s to %s", move.From, move.To)
	}
	for _, o := range d.Outputs {
		term.sayf("    %s output %s", o.Action, o.Name)
	}
	if len(d.Volatile) > 0 {
		term.sayf("    volatile: %s", strings.Join(d.Volatile, ", "))
	}
}
