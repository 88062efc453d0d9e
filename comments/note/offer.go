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

// Offer is an approve line together with the whole plan that it approves. Everything that shows such a line gets it
// from an Offer, and shows the Highlights beside it, so that nobody approves unseen. The zero value offers nothing.
type Offer struct {
	line    report.Line
	code    string // the short code, or ""
	plan    report.Report
	origins Origins
}

// NewOffer returns the offer of an approve line and its plan. plan has no Document if the gate is not tied to a plan.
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

// PlanOf returns the whole plan of a note's report, for a caller that passes its own approve line to [NewOffer].
func PlanOf(in Input) Asked {
	r := in.wholeReport()
	return Asked{Gate: r.Gate, Document: r.ChangeSet, RunsCode: r.RunsCode, Details: r.Details, Origins: in.origins()}
}

// waitingOffer returns the gate that waits first, and its offer.
func (in Input) waitingOffer() (asked, Offer) {
	a, _ := in.waiting()
	if needsApproval(in) {
		return a, in.mainOffer()
	}
	return a, in.offerAt(a.line)
}

// mainOffer returns the offer for the report's own plan.
func (in Input) mainOffer() Offer {
	line := in.Report.Line()
	return Offer{line: line, code: in.Codes.Of(in.Report.Env, line), plan: in.wholeReport(), origins: in.originsAt(in.Report.Gate)}
}

// offerAt returns the offer for a later gate or a hotfix.
func (in Input) offerAt(line report.Line) Offer {
	plan, _ := in.wholeAskedAt(line.Gate)
	return Offer{line: line, code: in.Codes.Of(in.Report.Env, line), plan: plan, origins: in.originsAt(line.Gate)}
}

func (a Asked) report() report.Report {
	r := report.Report{ChangeSet: a.Document, RunsCode: a.RunsCode, Details: a.Details}
	for _, m := range cmp.Or(a.Document, &changeset.Document{}).Members {
		r.Members = append(r.Members, report.Member{Member: m.Member})
	}
	return r
}

// Comment returns the approve line as it is written in a comment or a review.
func (o Offer) Comment() string {
	if o.line.Digest.IsZero() {
		return ""
	}
	return o.line.Comment() + o.reason()
}

// shortest returns the comment that approves the plan, with its short code if it has one.
func (o Offer) shortest() string {
	if o.code == "" {
		return o.Comment()
	}
	return "chant approve " + o.code + o.reason()
}

// toCopy returns a code block with the comments that approve some offers.
func toCopy(offers ...Offer) string {
	var short, full []string
	for _, o := range offers {
		short = append(short, o.shortest())
		full = append(full, o.Comment())
	}
	return wording{short: strings.Join(short, "\n"), full: strings.Join(full, "\n")}.block()
}

// wording is a command with short codes and in full. The two are equal where there are no codes.
type wording struct{ short, full string }

func (o Offer) wording() wording { return wording{short: o.shortest(), full: o.Comment()} }

// block returns a code block with the short form, followed by a folded one with the full form if that differs.
func (w wording) block() string {
	if w.short == w.full {
		return Fence("", w.full)
	}
	return Fence("", w.short) + "\n<details><summary>In full</summary>\n\n" + Fence("", w.full) + "\n</details>\n"
}

// Command returns the approve line as a shell command.
func (o Offer) Command() string { return o.line.Command() + o.reason() }

func (o Offer) reason() string {
	if project.IsHotfixGate(o.line.Gate) {
		return " --reason " + report.ReasonPlaceholder
	}
	return ""
}

// waiver turns an approve line into the command that waives a policy finding.
func waiver(approve wording, finding string) wording {
	return wording{
		short: strings.Replace(approve.short, "approve", "waive "+finding, 1),
		full:  strings.Replace(approve.full, "approve", "waive "+finding, 1),
	}
}

// Document returns the whole plan, or nil.
func (o Offer) Document() *changeset.Document { return o.plan.ChangeSet }

// Highlights lists every destroy, replacement, forget and import of the plan, and all code that it runs. Each
// names the merges that it is from.
func (o Offer) Highlights() []Highlight {
	return highlights(o.withOrigins(slices.Concat(lossNames(o.plan), codeNames(o.plan), nameSet{importNames(o.plan)})))
}

// Text returns the Highlights as lines for a terminal that shows the plan too.
func (o Offer) Text() []string { return plainLines(o.Highlights()) }

// Contents is like Text, but also lists every other change, such as creates and updates. It is for an approve line that is
// shown without its plan.
func (o Offer) Contents() []string { return plainLines(highlights(o.everyName())) }

func (o Offer) everyName() nameSet {
	return o.withOrigins(slices.Concat(lossNames(o.plan), codeNames(o.plan), editNames(o.plan), otherNames(o.plan)))
}

// editNames are the updates and creates, which a note shows only in its diff.
func editNames(r report.Report) nameSet {
	update := namedKind{verb: "update", noun: "to update"}
	create := namedKind{verb: "create", noun: "to create"}
	for _, e := range cmp.Or(r.ChangeSet, &changeset.Document{}).Entries {
		if e.Action == changeset.Update {
			update.items = append(update.items, changeNamed(e, ""))
		}
		if e.Action == changeset.Create {
			create.items = append(create.items, changeNamed(e, ""))
		}
	}
	return nonEmpty(update, create)
}

func plainLines(all []Highlight) (lines []string) {
	for _, h := range all {
		line := h.What + " " + h.Name + " in " + h.Member
		if h.Extra != "" {
			line += " (" + h.Extra + ")"
		}
		lines = append(lines, Plain(line))
	}
	return lines
}

// Summary returns the first 20 lines of Contents as one sentence of plain text, or "" if there are none.
func (o Offer) Summary() string {
	const shown = 20
	lines := o.Contents()
	if len(lines) == 0 {
		return ""
	}
	if rest := len(lines) - shown; rest > 0 {
		lines = append(lines[:shown], fmt.Sprintf("and %d more, which the whole plan shows", rest))
	}
	return "The plan includes: " + strings.Join(lines, "; ") + "."
}

// names lists in Markdown what the plan destroys, replaces, forgets and runs. What exceeds room, in code points, is
// counted, with a link to the whole plan.
func (o Offer) names(room int, planURL string) string {
	return o.withOrigins(slices.Concat(lossNames(o.plan), codeNames(o.plan))).render(room, planURL)
}

// besideLine shows everything that the approve line approves, for a comment that offers the line. The pull request's note
// may show only a part of that plan.
func (o Offer) besideLine(planURL string) string {
	const shownRoots = 20
	if len(o.plan.Members) == 0 {
		return o.inComment(planURL)
	}
	var roots []string
	for _, m := range o.plan.Members[:min(len(o.plan.Members), shownRoots)] {
		name := Inline(m.Member)
		if from := o.origins.Parts[Part{Root: m.Member}]; len(from) > 0 {
			name += " from " + o.origins.describe(from)
		}
		roots = append(roots, name)
	}
	if rest := len(o.plan.Members) - shownRoots; rest > 0 {
		roots = append(roots, fmt.Sprintf("and %d more", rest))
	}
	text := "\nAn approval is of the plan and the code of " + strings.Join(roots, "; ") + ".\n\n"
	text += o.everyName().render(askedRoom, planURL) + diffOf(o.plan.ChangeSet, o.plan.Details, askedRoom).text
	return strings.TrimRight(text, "\n") + "\n"
}

// inComment returns "The plan includes:" and what the plan destroys and runs, for a comment that points to the note. It is
// "" if there is nothing to list.
func (o Offer) inComment(planURL string) string {
	names := o.names(askedRoom, planURL)
	if names == "" {
		return ""
	}
	return "\nThe plan includes:\n\n" + strings.TrimSuffix(names, "\n")
}
