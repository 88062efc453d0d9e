package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// rootGates returns the waiting gates of an apply in which roots advance separately: the one gate for all waiting roots,
// and the gate of each root.
func rootGates(r report.Report) (all report.Round, each []report.Round) {
	for _, round := range r.Rounds {
		switch {
		case !round.Roots || round.Status != report.WaveWaiting:
		case round.Component == "":
			all = round
		default:
			each = append(each, round)
		}
	}
	return all, each
}

// offeredRootGates returns the gates that the note shows with their plans: the gate for all waiting roots, or else those
// of the first three roots. A pull request's note lacks the former if some of the roots are not its own.
func offeredRootGates(r report.Report) []report.Round {
	const most = 3
	all, each := rootGates(r)
	if all.Roots {
		return []report.Round{all}
	}
	return each[:min(len(each), most)]
}

func rootsOf(round report.Round) (names []string) {
	for _, m := range round.Members {
		names = append(names, m.Member)
	}
	return names
}

// waitingRoots returns the report's members that wait at a root's gate. If none of them does, it returns all the roots at
// those gates.
func waitingRoots(r report.Report) []string {
	all, each := rootGates(r)
	roots := rootsOf(all)
	for _, gate := range each {
		roots = append(roots, rootsOf(gate)...)
	}
	roots = slices.Compact(slices.Sorted(slices.Values(roots)))
	if own := slices.DeleteFunc(memberNames(r.Members), func(name string) bool { return !slices.Contains(roots, name) }); len(own) > 0 {
		return own
	}
	return roots
}

// stopsBlock lists the roots that are stopped for a reason that no approval would end, such as a freeze, and says why.
func stopsBlock(in Input) string {
	if in.Report.Stage != report.Apply {
		return ""
	}
	var stops tally
	for _, m := range in.Report.Members {
		stop, freeze := in.Held.Holds.Stopped[m.Member], in.Held.Holds.Freeze(m.Member)
		switch {
		case stop.Cause == record.Frozen && freeze != nil:
			stops.add(in.frozenBy(*freeze)+". To end that, comment "+Inline("chant unfreeze "+strings.Join(append([]string{in.Report.Env}, freeze.Members...), " ")), m.Member)
		case stop.Cause == record.Unreachable:
			stops.add(in.stopWords(stop)+". No state lock shows that it has ended. Check that it has, and then comment "+Inline(releaseCommand(in.Report)), m.Member)
		case stop.Cause == record.Interrupted:
			stops.add(in.stopWords(stop)+". Applying again could create or run something twice. Check what it has done, and then comment "+Inline(releaseCommand(in.Report)), m.Member)
		case waitsOutside(stop.Cause):
			stops.add(in.stopWords(stop), m.Member)
		}
	}
	var lines []string
	for _, words := range stops.words {
		lines = append(lines, capital(subjects(stops.names[words]))+words+".")
	}
	return bullets(lines) + mayExistBlock(in.Report)
}

func waitsOutside(c record.Cause) bool {
	return slices.Contains([]record.Cause{record.Frozen, record.After, record.Dependency, record.Unreachable, record.Interrupted, record.Applying, record.Queued, record.Reverted}, c)
}

// bullets is a list of the first few lines, with a blank line after it.
func bullets(lines []string) string {
	const shown = 10
	if rest := len(lines) - shown; rest > 0 {
		lines = append(lines[:shown:shown], fmt.Sprintf("and %d more", rest))
	}
	if len(lines) == 0 {
		return ""
	}
	return "- " + strings.Join(lines, "\n- ") + "\n\n"
}

// stoppedWords describes an apply that waits at no gate, or is "".
func stoppedWords(r report.Report) string {
	causes := map[record.Cause]int{}
	for _, m := range r.Members {
		causes[m.Cause]++
	}
	var parts []string
	if n := causes[record.Frozen]; n > 0 {
		parts = append(parts, plural(n, "root")+" frozen")
	}
	if n := causes[record.After]; n > 0 {
		parts = append(parts, plural(n, "root")+" waiting for an earlier environment")
	}
	if n := causes[record.Reverted]; n > 0 {
		parts = append(parts, plural(n, "root")+" reverted by a later commit")
	}
	return strings.Join(parts, ", ")
}

// busyWords says which roots wait for another apply, or is "". The result is not escaped.
func busyWords(r report.Report) string {
	const shown = 3
	var parts []string
	for _, cause := range []record.Cause{record.Applying, record.Queued} {
		for _, m := range r.Members {
			if m.Cause == cause {
				parts = append(parts, m.Member+" "+m.Reason)
			}
		}
	}
	if rest := len(parts) - shown; rest > 0 {
		parts = append(parts[:shown], fmt.Sprintf("and %d more", rest))
	}
	return strings.Join(parts, "; ")
}

// rootsBlock says why roots need an approval and what they change, with one approve line for all of them and one for each.
func rootsBlock(in Input) string {
	all, each := rootGates(in.Report)
	var b strings.Builder
	for _, gate := range offeredRootGates(in.Report) {
		what, at := nameList(rootsOf(gate), 3), in
		if !all.Roots {
			each, at.Ask.Excluded = each[1:], in.excludedFor(rootsOf(gate))
			at.Ask.Missing = needsOf(in.Ask.Missing, rootsOf(gate))
			if i := slices.IndexFunc(in.Asked, func(a Asked) bool { return a.Gate == gate.Gate }); i >= 0 {
				at.Ask.Merges = in.Asked[i].Merges
			}
		} else if len(each) > 0 {
			what = "all " + plural(len(all.Members), "waiting root")
		}
		o := in.offerAt(gate.Line())
		b.WriteString(in.whyUncovered(rootsOf(gate)) + in.askedPlan(o) + closedLine(gate))
		ask := at.toApprove(what, o)
		if ask == "" && all.Roots {
			return b.String()
		}
		b.WriteString(ask + "\n")
	}
	const room = 16_000 // for about 60 lines, or 35 with links
	start := b.Len()
	for i, gate := range each {
		o := in.offerAt(gate.Line())
		if !all.Roots && b.Len()-start <= room { // with a gate for all roots, its plan is already shown
			b.WriteString(in.askedPlan(o) + in.alsoApproved(gate.Line()))
		}
		if b.Len()-start > room {
			fmt.Fprintf(&b, "The lines of %s more are on the run page and in the report.\n\n", plural(len(each)-i, "root"))
			break
		}
		one := in
		one.Ask.Excluded = in.excludedFor(rootsOf(gate))
		line := toCopy(o)
		if in.Ask.SignFlags != "" {
			line = Fence("", in.signed(o).Command())
		}
		b.WriteString("Only " + nameList(rootsOf(gate), 10) + ":")
		if one.whyNobody() != "" {
			b.WriteString(" too few approvers are left without its authors.\n\n")
			continue
		}
		if in.deniesAll(o) {
			b.WriteString(" nobody can waive its denial.\n\n")
			continue
		}
		line += "\n"
		if in.hasButtons() {
			b.WriteString(" " + in.reviewLink(gate.Gate))
			line = in.foldedComment(line)
		}
		if b.WriteString("\n\n" + line + closedLine(gate)); len(one.Ask.Excluded) > len(in.Ask.Excluded) {
			b.WriteString(in.needs(one.Ask, needsOf(in.unmet(), rootsOf(gate))) + "\n\n")
		}
	}
	return b.String()
}

func (in Input) whyUncovered(roots []string) string {
	var why []string
	for _, name := range roots {
		if c, _ := coverOf(in.wholeReport(), report.Member{Member: name}); c.Status == report.Uncovered && !in.listsNeeds(c) {
			c.Reason = in.textHere(c.Reason)
			why = append(why, Inline(name)+" is not covered: "+uncoveredReason(c))
		}
	}
	return bullets(why)
}

// listsNeeds reports that the list of missing owners and waivers says why a root is not covered.
func (in Input) listsNeeds(c report.Cover) bool {
	return (c.Code == cover.CodeNoOwner || c.Code == cover.CodeDenied) && len(needsOf(in.Ask.Missing, []string{c.Member})) > 0
}

func closedLine(gate report.Round) string {
	if gate.Reason == "" {
		return ""
	}
	return "The gate is closed: " + shortenText(strings.TrimSuffix(gate.Reason, "."), 500) + ".\n\n"
}

// excludedFor returns the users who may approve none of the waiting roots.
func (in Input) excludedFor(roots []string) []string {
	_, each := rootGates(in.Report)
	var excluded []string
	found := 0
	for _, gate := range each {
		i := slices.IndexFunc(in.Asked, func(a Asked) bool { return a.Gate == gate.Gate })
		if i < 0 || !slices.ContainsFunc(rootsOf(gate), func(name string) bool { return slices.Contains(roots, name) }) {
			continue
		}
		own := in.here(in.Asked[i].Excluded)
		if found++; found == 1 {
			excluded = own
		}
		excluded = slices.DeleteFunc(excluded, func(who string) bool { return !slices.Contains(own, who) })
	}
	if found == 0 {
		return in.Ask.Excluded
	}
	return excluded
}
