package note

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// detailsRoom bounds the unfolded warnings, outputs, moves and imports, in code points.
const detailsRoom = 12_000

func detailedMembers(r report.Report) []string { return slices.Sorted(maps.Keys(r.Details)) }

func nonEmpty(kinds ...namedKind) nameSet {
	return slices.DeleteFunc(kinds, func(k namedKind) bool { return len(k.items) == 0 })
}

// riskNames lists failed checks, volatile settings, the arguments of actions and undone drift. Like destroys, they are
// never folded.
func riskNames(r report.Report) nameSet {
	checks := namedKind{verb: "check failed", noun: "failed checks"}
	volatile := namedKind{verb: "volatile", noun: "volatile patterns"}
	actions := namedKind{verb: "run action", noun: "actions with arguments"}
	for _, m := range detailedMembers(r) {
		for _, a := range r.Details[m].Actions {
			actions.items = append(actions.items, newNamed(m, a.Address, " with "+Inline(changes.Arguments(a))))
		}
		for _, c := range r.Details[m].FailedChecks {
			message := ""
			if len(c.Messages) > 0 {
				message = ": " + shortenText(strings.Join(c.Messages, " "), 500)
			}
			checks.items = append(checks.items, newNamed(m, c.Address, message))
		}
		for _, pattern := range r.Details[m].Volatile {
			volatile.items = append(volatile.items, newNamed(m, pattern, " (the approval covers any value)"))
		}
	}
	return nonEmpty(checks, volatile, actions, driftNames(r))
}

// otherNames lists the changes that the table's counts leave out: removed or changed outputs, moves and imports. New
// outputs break no dependent, so they appear only with the folded values.
func otherNames(r report.Report) nameSet {
	removed := namedKind{verb: "remove output", noun: "outputs to remove"}
	updated := namedKind{verb: "change output", noun: "outputs to change"}
	moves := namedKind{verb: "move", noun: "to move"}
	for _, m := range detailedMembers(r) {
		for _, o := range r.Details[m].Outputs {
			if o.Action == changeset.Delete {
				removed.items = append(removed.items, newNamed(m, o.Name, ""))
			} else if o.Action != changeset.Create {
				updated.items = append(updated.items, newNamed(m, o.Name, ""))
			}
		}
		for _, move := range r.Details[m].Moved {
			moves.items = append(moves.items, named{member: Inline(m), name: Inline(move.From) + " to " + Inline(move.To)})
		}
	}
	return nonEmpty(removed, updated, moves, importNames(r))
}

func importNames(r report.Report) namedKind {
	imports := namedKind{verb: "import", noun: "to import"}
	renderer := changes.NewRenderer(r.ChangeSet, r.Details)
	if r.ChangeSet != nil {
		for _, e := range r.ChangeSet.Entries {
			if e.Importing {
				imports.items = append(imports.items, newNamed(e.Member, changes.Name(e), importedFrom(renderer.ImportID(e))))
			}
		}
	}
	return imports
}

func importedFrom(id string, hidden bool) string {
	switch {
	case hidden:
		return " (its ID is hidden)"
	case id == "":
		return ""
	}
	return " (ID " + Inline(id) + ")"
}

func driftNames(r report.Report) namedKind {
	undone := namedKind{verb: "undo outside change", noun: "outside changes to undo"}
	renderer := changes.NewRenderer(r.ChangeSet, r.Details)
	for _, e := range cmp.Or(r.ChangeSet, &changeset.Document{}).Entries {
		if renderer.UndoesDrift(e) {
			undone.items = append(undone.items, newNamed(e.Member, changes.Name(e), ""))
		}
	}
	return undone
}

// topStateChanges returns the first ten notices about changes to Terraform states, which go above the plan. The rest are
// listed with the warnings.
func topStateChanges(r report.Report) []string { return r.StateChanges[:min(len(r.StateChanges), 10)] }

func stateNotices(r report.Report) (out []string) {
	for _, change := range topStateChanges(r) {
		if r.Status == report.Applied { // drop the advice, which comes too late
			change, _, _ = strings.Cut(change, "; to leave them in place")
		}
		out = append(out, "**State:** "+shortenText(change, 500))
	}
	switch {
	case r.Stage != report.Plan && r.Status != report.Refused:
	case len(r.NoState) == 1:
		out = append(out, Inline(r.NoState[0])+": this root has no state yet.")
	case len(r.NoState) > 1:
		out = append(out, nameList(r.NoState, 20)+": these roots have no state yet.")
	}
	return out
}

// warningRows lists the change's warnings, then the members'. A warning that several members
// share is listed once.
func warningRows(r report.Report, runURL string) rowSet {
	const longest = 700
	set := rowSet{noun: "warning", runURL: runURL}
	for _, w := range r.Warnings {
		if !slices.Contains(topStateChanges(r), w) {
			set.rows = append(set.rows, "- **warning**: "+shortenText(w, longest)+"\n")
		}
	}
	var shared tally
	for _, m := range detailedMembers(r) {
		for _, w := range r.Details[m].Warnings {
			shared.add(w, m)
		}
	}
	for _, w := range shared.words {
		set.rows = append(set.rows, fmt.Sprintf("- **warning** in %s: %s\n", nameList(shared.names[w], 5), shortenText(w, longest)))
	}
	return set
}

// detailLists renders the lists of output changes, moves, imports, policy findings and warnings. It returns "" if they do
// not fit the budget; the line of counts still mentions them.
func detailLists(r report.Report, budget int, runURL string) string {
	text := findingRows(r, runURL).render(budget / 2)
	text += warningRows(r, runURL).render((budget - length(text)) / 2)
	if names := otherNames(r); len(names) > 0 {
		text = names.render(budget-length(text), runURL) + text
	}
	if length(text) > budget {
		return ""
	}
	return text
}

// detailCounts returns the counts of undone drift, moves, output changes, failed checks, warnings and volatile patterns,
// as phrases for the line of counts.
func detailCounts(r report.Report) []string {
	var outputs, moves, checks, volatile int
	for _, d := range r.Details {
		outputs += len(d.Outputs)
		moves += len(d.Moved)
		checks += len(d.FailedChecks)
		volatile += len(d.Volatile)
	}
	var parts []string
	if n := len(driftNames(r).items); n > 0 {
		parts = append(parts, "**undoes "+plural(n, "change")+" made outside Terraform**")
	}
	for _, c := range []struct {
		n    int
		noun string
	}{{moves, "move"}, {outputs, "output change"}, {checks, "failed check"}, {len(warningRows(r, "").rows), "warning"}, {volatile, "volatile pattern"}} {
		if c.n > 0 {
			parts = append(parts, plural(c.n, c.noun))
		}
	}
	return parts
}

func changesBesideResources(r report.Report) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.Details)), report.Details.Changes)
}

// outputValues shows each member's output changes as line differences.
func outputValues(title string, doc *changeset.Document, details map[string]report.Details) foldedPart {
	return outputsOfPart(title, partOf(doc, details))
}

func outputsOfPart(title string, part changes.Part) foldedPart {
	details := part.Details
	members := slices.DeleteFunc(slices.Sorted(maps.Keys(details)), func(m string) bool { return len(details[m].Outputs) == 0 })
	return foldedPart{
		summary: title + plural(len(members), unit(part.Document)),
		noun:    "output list",
		n:       len(members),
		block: func(i int) string {
			var lines []string
			for _, o := range details[members[i]].Outputs {
				for _, l := range part.Renderer.Output(members[i], o) {
					lines = append(lines, l.String())
				}
			}
			return Inline(members[i]) + "\n\n" + Fence("diff", strings.Join(lines, "\n"))
		},
	}
}
