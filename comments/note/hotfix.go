package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// hotfixesRoom bounds the plans of all hotfixes in a note, in code points.
const hotfixesRoom = 16_000

// hotfixBlock offers the approve lines that let a component skip the wait for earlier environments. Each approves the
// component's whole plan, including changes from other merges.
func hotfixBlock(in Input) string {
	r := in.Report
	if r.Green == nil || len(r.Green.Hotfixes) == 0 {
		return ""
	}
	room := hotfixesRoom / len(r.Green.Hotfixes) / 2
	var plans, lines strings.Builder
	for _, h := range r.Green.Hotfixes {
		o := in.offerAt(report.Line{Op: h.Op, Gate: h.Gate, Digest: h.Digest, Sources: h.Sources})
		page := ""
		if in.RunURL != "" {
			page = GateURL(in.RunURL, h.Gate)
		}
		inherited := in.inheritedIn(o.plan)
		to := &plans
		if in.combined && len(inherited) == 0 { // the top of the note already lists its destroys
			to = &lines
		}
		if names := o.names(room, page); names != "" || len(inherited) > 0 {
			fmt.Fprintf(to, "A hotfix of %s approves its whole plan: %s\n\n%s", Inline(h.Component), countsLine(o.plan), names)
		}
		others, _ := inheritedBlock(inherited, room, page)
		lines.WriteString(in.hotfixLine(h, o, others))
	}
	where := ""
	if in.combined {
		where = " in " + htmlNames([]string{r.Env})
	}
	return plans.String() + "<details><summary>Apply a hotfix" + where + " without waiting</summary>\n\n" +
		"Replace `WHY` with the reason. Each line needs the same approvers as the plan.\n\n" + lines.String() + "</details>\n\n"
}

// isHotfix reports whether a gate is that of a hotfix.
func isHotfix(r report.Report, gate string) bool {
	return r.Green != nil && slices.ContainsFunc(r.Green.Hotfixes, func(h report.Hotfix) bool { return h.Gate == gate })
}

// hotfixLine returns the text that offers one hotfix's approve line. It starts with others, which shows the changes of
// other merges in that plan.
func (in Input) hotfixLine(h report.Hotfix, o Offer, others string) string {
	text := others + in.alsoApproved(o.line)
	line := toCopy(o)
	if h.Sign {
		o.line.Env = in.Report.Env
		o.line.Sign = true
		line = Fence("", o.Command())
	} else if in.hasButtons() {
		text += in.reviewLink(h.Gate) + " the hotfix of " + Inline(h.Component) + ", or comment its line.\n\n"
	}
	return text + "Only " + Inline(h.Component) + ":\n\n" + line + "\n"
}
