package note

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Offer is a way to approve: a line, with the whole plan that it approves. Notes, replies, pages, notifications
// and the terminal get their lines from it, and show its Highlights beside them. The zero value offers nothing.
type Offer struct {
	line    report.Line
	plan    report.Report
	origins Origins
}

// NewOffer returns the offer of a line. plan has no Document if the gate binds no plan.
func NewOffer(line report.Line, plan Asked) Offer {
	return Offer{line: line, plan: plan.report(), origins: plan.Origins}
}

// AskedOffer returns what a note asks to approve: its plan, or the round or wave that waits. ok is false if nothing
// waits or no approval would count.
func AskedOffer(in Input) (_ Offer, ok bool) {
	if _, asks := AskedLine(in); !asks {
		return Offer{}, false
	}
	_, o := in.waitingOffer()
	return o, true
}

// PlanOf returns the whole plan of a note's report, for an offer with another line.
func PlanOf(in Input) Asked {
	r := in.wholeReport()
	return Asked{Gate: r.Gate, Document: r.ChangeSet, RunsCode: r.RunsCode, Details: r.Details, Origins: in.origins()}
}

// waitingOffer is that of the gate that waits first.
func (in Input) waitingOffer() (asked, Offer) {
	a, _ := in.waiting()
	if needsApproval(in) {
		return a, in.mainOffer()
	}
	return a, in.offerAt(a.line)
}

// mainOffer is that of the report's own digest.
func (in Input) mainOffer() Offer {
	return Offer{line: in.Report.Line(), plan: in.wholeReport(), origins: in.originsAt(in.Report.Gate)}
}

// offerAt is that of a later gate or a hotfix.
func (in Input) offerAt(line report.Line) Offer {
	plan, _ := in.wholeAskedAt(line.Gate)
	return Offer{line: line, plan: plan, origins: in.originsAt(line.Gate)}
}

func (a Asked) report() report.Report {
	r := report.Report{ChangeSet: a.Document, RunsCode: a.RunsCode, Details: a.Details}
	for _, m := range cmp.Or(a.Document, &changeset.Document{}).Members {
		r.Members = append(r.Members, report.Member{Member: m.Member})
	}
	return r
}

// Comment returns the line for a comment or a review.
func (o Offer) Comment() string {
	if o.line.Digest.IsZero() {
		return ""
	}
	return o.line.Comment() + o.reason()
}

// Command returns the line for a shell.
func (o Offer) Command() string { return o.line.Command() + o.reason() }

func (o Offer) reason() string {
	if project.IsHotfixGate(o.line.Gate) {
		return " --reason " + report.ReasonPlaceholder
	}
	return ""
}

// waiver turns one of the offer's lines into the one that waives a finding.
func waiver(line, finding string) string {
	return strings.Replace(line, "approve", "waive "+finding, 1)
}

// Document returns the whole plan, or nil.
func (o Offer) Document() *changeset.Document { return o.plan.ChangeSet }

// Highlights lists every destroy, replacement, forget and import of the plan, and all code that it runs. Each
// names the merges that it is from.
func (o Offer) Highlights() []Highlight {
	return highlights(o.withOrigins(slices.Concat(lossNames(o.plan), codeNames(o.plan), nameSet{importNames(o.plan)})))
}

// Text returns the Highlights as lines for a terminal.
func (o Offer) Text() (lines []string) {
	for _, h := range o.Highlights() {
		line := h.What + " " + h.Name + " in " + h.Member
		if h.Extra != "" {
			line += " (" + h.Extra + ")"
		}
		lines = append(lines, Plain(line))
	}
	return lines
}

// Summary returns the first Highlights as a sentence of plain text, or "" if there are none.
func (o Offer) Summary() string {
	const shown = 20
	lines := o.Text()
	if len(lines) == 0 {
		return ""
	}
	if rest := len(lines) - shown; rest > 0 {
		lines = append(lines[:shown], fmt.Sprintf("and %d more, which the whole plan shows", rest))
	}
	return "The plan includes: " + strings.Join(lines, "; ") + "."
}

// names lists in Markdown what the plan destroys, replaces, forgets and runs. What exceeds a room of code
// points is counted, with a link to the whole plan.
func (o Offer) names(room int, planURL string) string {
	return o.withOrigins(slices.Concat(lossNames(o.plan), codeNames(o.plan))).render(room, planURL)
}

// inComment is names for a comment other than the note, after a line that introduces them.
func (o Offer) inComment(planURL string) string {
	names := o.names(askedRoom, planURL)
	if names == "" {
		return ""
	}
	return "\nThe plan includes:\n\n" + strings.TrimSuffix(names, "\n")
}
