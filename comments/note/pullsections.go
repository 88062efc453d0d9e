package note

import (
	"html"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// remarks returns the paragraphs that change how to read an environment's row and plan.
func (at Place) remarks() []string {
	r := at.Report
	all := slices.Concat([]string{heldLine(at.Input), blockersLine(at.Input), at.Blocked}, notices(at.Input), []string{unclaimed(r)})
	for _, w := range r.Warnings {
		if !slices.Contains(topStateChanges(r), w) {
			all = append(all, "Warning: "+shortenText(w, 700))
		}
	}
	var paragraphs []string
	for _, text := range all {
		if text = strings.TrimSpace(text); text != "" && text != at.Row.State && !slices.Contains(paragraphs, text) {
			paragraphs = append(paragraphs, text)
		}
	}
	return paragraphs
}

// notices shows each remark once, with its environments unless all have it.
func (p Pull) notices(budget int) string {
	set := rowSet{noun: "notice", runURL: p.PageURL}
	for _, w := range p.Warnings {
		set.rows = append(set.rows, "\n> Warning: "+shortenText(w, 500)+"\n")
	}
	var order []string
	places := map[string][]Place{}
	for _, at := range p.Places {
		for _, text := range at.remarks() {
			if places[text] == nil {
				order = append(order, text)
			}
			places[text] = append(places[text], at)
		}
	}
	for _, text := range order {
		label := "**In " + placeNames(places[text]) + ":** "
		if len(places[text]) == len(p.Places) {
			label = ""
		}
		set.rows = append(set.rows, "\n> "+label+strings.ReplaceAll(text, "\n", "\n> ")+"\n")
	}
	return strings.TrimPrefix(set.render(budget), "\n")
}

// sections joins the section that of returns for each environment, starting with those that need a person. left are
// those whose section does not fit the budget.
func (p Pull) sections(budget int, of func(Place) (text string, titled bool)) (all string, left []Place) {
	places := slices.Clone(p.Places)
	slices.SortStableFunc(places, func(a, b Place) int { return one(b.Row.Phase.NeedsPerson()) - one(a.Row.Phase.NeedsPerson()) })
	for _, at := range places {
		text, titled := of(at)
		if text = strings.Trim(text, "\n"); text == "" {
			continue
		}
		if titled && len(p.Places) > 1 {
			text = "#### In " + at.name() + "\n\n" + text
		}
		if length(all+text) > budget-reserve {
			left = append(left, at)
			continue
		}
		all += text + "\n\n"
	}
	return all, left
}

func (p Pull) leftOut(places []Place) string {
	if len(places) == 0 {
		return ""
	}
	where := "in the answer to `chant explain`"
	if l := link("pull request's page", p.PageURL); l != "" {
		where = "on the " + l
	}
	return "**The details for " + placeNames(places) + " do not fit here.** They are " + where + ".\n\n"
}

// section has what is true of one environment only: its errors, its stopped roots, and what its approval lacks.
func (at Place) section() (string, bool) {
	in := at.Input
	r := in.Report
	parts := []string{resumedLine(r), errorBlocks(r)}
	_, behind := in.onlyAwaitsEarlier()
	if !behind {
		parts = append(parts, stopsBlock(in))
	}
	if a, ok := waitingAt(r); ok {
		parts = append(parts, a.block(in)+rootsBlock(in))
	}
	if !behind {
		parts = append(parts, at.rootRows())
	}
	parts = append(parts, storyRows(in).render(detailsRoom/2), adoptedRows(r, in.RunURL).render(detailsRoom/2), in.denials(), approveBlock(in))
	var text strings.Builder
	for _, part := range parts {
		if part = strings.Trim(part, "\n"); part != "" {
			text.WriteString(part + "\n\n")
		}
	}
	return text.String(), true
}

func (at Place) hotfixSection() (string, bool) {
	if at.Report.Stage != report.Apply {
		return "", false
	}
	return hotfixBlock(at.Input), false
}

// rootRows says what the environment's row cannot: which of several roots has stopped, or why one is not fully planned.
func (at Place) rootRows() string {
	r := at.Report
	switch {
	case r.Stage == report.Plan:
		var lines []string
		for _, m := range r.Members {
			if remark := strings.Trim(inputRemark(m)+"; "+holeRemark(r, m), "; "); remark != "" {
				lines = append(lines, Inline(m.Member)+": "+remark)
			}
		}
		return bullets(lines)
	case at.Progress != "", r.Status == report.Applied, r.Status == report.Nothing, at.showsOnlyGates():
		return ""
	case len(r.Members) == 1 && r.Status != report.Refused && !r.Members[0].Moved:
		return ""
	}
	rows, _ := memberRows(at.Input, nil)
	return rows.render(tableRoom)
}

// denials lists the policies' denials, with their output. Whether one is waived depends on the environment.
func (in Input) denials() string {
	if in.showsOnlyGates() {
		return ""
	}
	var text strings.Builder
	for _, plan := range append([]inheritedPlan{{Report: in.Report}}, in.inheritedMain()...) {
		r := plan.Report
		r.Details = maps.Clone(r.Details)
		for root, d := range r.Details {
			denied := slices.DeleteFunc(slices.Clone(d.Findings), func(f terraform.Finding) bool { return !isDenial(f) })
			r.Details[root] = report.Details{Details: terraform.Details{Findings: denied}}
		}
		text.WriteString(findingRows(r, in.RunURL).render(detailsRoom / 2))
	}
	return text.String()
}

// listsLine reports whether a combined note lists this plan's approve line together with those of the other environments.
func (in Input) listsLine() bool {
	return in.combined && in.Report.Stage == report.Plan && in.Ask.SignFlags == ""
}

// approveBlock has the approve lines of an open pull request's plans. Those for which a review is enough are folded.
func (p Pull) approveBlock(budget int) string {
	asking := p.where(func(at Place) bool {
		_, asks := AskedLine(at.Input)
		return asks && at.listsLine() && !at.Report.Digest.IsZero() && !at.deniesAll(at.mainOffer())
	})
	typed := slices.DeleteFunc(slices.Clone(asking), func(at Place) bool { return at.ByReview })
	reviewed := slices.DeleteFunc(asking, func(at Place) bool { return !at.ByReview })
	text := p.typedLines(typed)
	if len(reviewed) > 0 {
		title := reviewed[0].foldTitle()
		if len(p.affected()) > 1 {
			title = "Approve one environment"
		}
		var each []string
		for _, at := range reviewed {
			each = append(each, p.typedLines([]Place{at}))
		}
		text += "<details><summary>" + title + "</summary>\n\n" + strings.Join(each, "") + "</details>\n\n"
	}
	text += p.optionalLines()
	if slices.ContainsFunc(p.Places, func(at Place) bool { return at.Row.Phase == PhaseReady && at.Row.ApprovedBy != "" }) {
		text += "To revoke the approvals, comment `chant revoke`.\n\n"
	}
	if length(text) > budget {
		return p.leftOut(slices.Concat(typed, reviewed))
	}
	return text
}

// typedLines puts approve lines into code blocks, each with as many as one comment may have.
func (p Pull) typedLines(places []Place) (text string) {
	const perComment = 8
	for some := range slices.Chunk(places, perComment) {
		var offers []Offer
		var who tally
		how := "comment"
		for _, at := range some {
			offers = append(offers, at.mainOffer())
			who.add(at.whoMay(at.Report.Line()), at.name())
			if at.Ask.Review {
				how = at.howToPost()
			}
		}
		text += "To approve " + placeNames(some) + ", " + how + ":\n\n" + toCopy(offers...) + "\n"
		for _, words := range who.words {
			if len(who.words) > 1 {
				words = "For " + andList(who.names[words]) + ": " + words
			}
			text += words + "\n\n"
		}
	}
	return text
}

// optionalLines offers the approve lines of empty plans, unless the review that another plan needs approves them too.
func (p Pull) optionalLines() string {
	empty := p.where(func(at Place) bool { return at.hasOptionalApproval() && at.listsLine() })
	reviewed := slices.ContainsFunc(p.in(PhaseApproval), func(at Place) bool { return at.ByReview })
	empty = slices.DeleteFunc(empty, func(at Place) bool { return reviewed && at.ByReview || at.Report.Approval.Status == report.Approved })
	if len(empty) == 0 {
		return ""
	}
	var central []string
	for _, at := range empty {
		for _, sentence := range at.centralRequirements() {
			if !slices.Contains(central, sentence) {
				central = append(central, sentence)
			}
		}
	}
	return optionalFold(empty[0].ByReview, central, p.typedLines(empty))
}

var plainName = regexp.MustCompile(`^[\w.-]+$`)

// htmlNames returns names of environments for a <summary>, in which a code span would not work.
func htmlNames(envs []string) string {
	var names []string
	for _, env := range envs {
		if !plainName.MatchString(env) {
			env = "<code>" + html.EscapeString(Plain(env)) + "</code>"
		}
		names = append(names, env)
	}
	return andList(names)
}

var markdownLink = regexp.MustCompile(`\[([^\]]*)\]\(https?://[^)]*\)`)

func withoutLinks(text string) string { return markdownLink.ReplaceAllString(text, "$1") }

// PlainState returns a row's state, or a heading, as plain text.
func PlainState(markdown string) string {
	return unmarked(withoutLinks(logLink.ReplaceAllString(markdown, "")))
}

var logLink = regexp.MustCompile(` \(\[log\]\([^)]*\)\)`)
