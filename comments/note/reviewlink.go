package note

import (
	"net/url"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// GateURL returns the address at which a page of an apply shows one gate. It is a query, because a
// fragment would not survive signing in.
func GateURL(page, gate string) string {
	if strings.Contains(page, "?") {
		return page + "&gate=" + url.QueryEscape(gate)
	}
	return page + "?gate=" + url.QueryEscape(gate)
}

// hasButtons reports whether the gates can be approved with buttons on a web page. They cannot if approvals must be
// signed.
func (in Input) hasButtons() bool { return safeURL(in.ReviewURL) != "" && in.Ask.SignFlags == "" }

func (in Input) reviewLink(gate string) string {
	return "**" + link("Review and approve", GateURL(in.ReviewURL, gate)) + "**"
}

// reviewStep links to each gate whose plan the note leads with.
func (in Input) reviewStep() string {
	gates := offeredRootGates(in.Report)
	first, _ := in.waiting()
	if !first.round.Roots {
		return in.reviewLink(first.line.Gate) + "."
	}
	links := make([]string, len(gates))
	for i, gate := range gates {
		links[i] = in.reviewLink(gate.Gate) + " " + nameList(rootsOf(gate), 3)
	}
	return strings.Join(links, "; ") + "."
}

// atGate returns " at GATE" for a heading, so that readers can find the gate's approve line. It is "" in a combined note,
// or if buttons replace the line.
func (in Input) atGate(name string) string {
	if in.hasButtons() || in.combined {
		return ""
	}
	return " at " + Inline(name)
}

// foldTitle is the title of a folded approve line.
func (in Input) foldTitle() string {
	if in.Ask.Review && in.Report.Stage == report.Plan {
		return "Approve with a command"
	}
	return "Approve by comment"
}

// foldedComment folds a block that has an approve line.
func (in Input) foldedComment(block string) string {
	return "<details><summary>" + in.foldTitle() + "</summary>\n\n" + block + "</details>\n\n"
}
