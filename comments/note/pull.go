package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// PullMarker is the first line of a combined note. It has "*" where other notes name their environment, which is not a
// valid name.
const PullMarker = "<!-- chant-pr:* -->"

// Pull is everything that the combined note of a pull request shows.
type Pull struct {
	Places []Place
	Merged bool
	// PageURL is the page that has the note in full. It may be "".
	PageURL string
	// Whole turns off the shortening of values, for the web page that shows the note in full.
	Whole bool
	// Warnings are about the pull request as a whole, one sentence each.
	Warnings []string
}

// Place is one environment of one workspace project in a combined note. If only its Row is known, its Input has just the
// names of the two.
type Place struct {
	Input

	Row Row
	// Step is what to do next, as a sentence in Markdown, if the note does not ask for an approval.
	Step string
}

// RenderPull returns the combined note, at most limit code points long. The room goes first to the table, then to the
// names of what is destroyed or runs code, the approve lines, each environment's section, and last the diff.
func RenderPull(p Pull, limit int) string {
	if limit < minLimit {
		return ShortPull(p, limit)
	}
	p = p.prepared()
	hidden := p.hiddenLines(limit / 4)
	top := "### chant: " + p.heading() + "\n\n" + p.table(limit/8)
	approve := p.approveBlock(limit / 8)
	closing := p.cloudRead() + p.closingLine()
	end := p.footer()
	budget := limit - length(hidden+top+approve+closing+end) - reserve - 2*noticeRoom

	names := p.names().render(budget, p.PageURL)
	budget += noticeRoom - length(names)
	said := p.notices(noticeRoom + (budget-noticeRoom)/4)
	sections, left := p.sections(budget-length(said), Place.section)
	said += sections
	hotfixes, alsoLeft := p.sections((budget-length(said))/2, Place.hotfixSection)
	said += p.leftOut(slices.Concat(left, alsoLeft))
	budget -= length(said + hotfixes)
	diffs, parts := p.diffs(budget)
	folded, omitted := fit(append(parts, p.history()...), budget-length(diffs), p.PageURL)

	body := hidden + top + p.nextLine(said != "") + names + said + diffs + closing + approve + hotfixes + folded + omitted + end
	if length(body) > limit {
		return ShortPull(p, limit)
	}
	return strings.TrimRight(body, "\n") + "\n"
}

// noticeRoom is reserved for the notices, and again for the next step.
const noticeRoom = 1500

// ShortPull is the combined note that remains when a forge refuses the full one. It has no text from a plan, and so no approve line.
func ShortPull(p Pull, limit int) string {
	p = p.prepared()
	heading := "### chant: " + p.heading() + "\n\n"
	page := ""
	if l := link("its page", p.PageURL); l != "" {
		page = "Read the whole plan on " + l + " before you approve.\n"
	}
	for _, body := range []string{p.hiddenLines(limit/2) + heading + p.table(limit/4) + page, PullMarker + "\n" + heading + page} {
		if length(body) <= limit {
			return body
		}
	}
	return PullMarker
}

// prepared returns the pull request with each environment after those that apply before it, and without unaffected ones
// that would crowd the table.
func (p Pull) prepared() Pull {
	const few = 6
	crowded := len(p.Places) > few
	places := slices.Clone(p.Places)
	for i := range places {
		places[i].Input = places[i].combinedForm()
	}
	slices.SortStableFunc(places, func(a, b Place) int { return len(p.before(a)) - len(p.before(b)) })
	shown := slices.DeleteFunc(slices.Clone(places), func(at Place) bool {
		return at.Row.Phase == PhaseUnchanged && (crowded || at.Report.Project != "") && len(at.remarks()) == 0
	})
	if len(shown) == 0 {
		shown = places[:min(1, len(places))]
	}
	p.Places = shown
	return p
}

// before returns the environments that apply before at, nearest first.
func (p Pull) before(at Place) []string {
	order := project.EnvOrder{}
	for _, other := range slices.Backward(p.Places) {
		order[other.Report.Env] = strings.Fields(other.Row.After)
	}
	order[at.Report.Env] = strings.Fields(at.Row.After)
	return order.Earlier(at.Report.Env)
}

// where returns the environments and projects for which passes returns true.
func (p Pull) where(passes func(Place) bool) []Place {
	return slices.DeleteFunc(slices.Clone(p.Places), func(at Place) bool { return !passes(at) })
}

func (p Pull) in(phase Phase) []Place {
	return p.where(func(at Place) bool { return at.Row.Phase == phase })
}

// affected returns the environments and projects that the pull request changes, or may.
func (p Pull) affected() []Place {
	return p.where(func(at Place) bool { return at.Row.Phase != PhaseUnchanged })
}

// name returns the name of the environment and project, escaped for Markdown.
func (at Place) name() string {
	if at.Report.Project == "" {
		return Text(at.Report.Env)
	}
	return Text(at.Report.Env) + " of " + Inline(at.Report.Project)
}

func placeNames(places []Place) string {
	names := make([]string, len(places))
	for i, at := range places {
		names[i] = at.name()
	}
	return andList(names)
}

// andList joins escaped names with commas and "and".
func andList(names []string) string {
	const shown = 8
	if rest := len(names) - shown; rest > 1 {
		names = append(names[:shown:shown], fmt.Sprint(rest, " more"))
	}
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}

func (p Pull) table(budget int) string {
	set := rowSet{header: "| Environment | Changes | State |\n|---|---|---|\n", noun: "environment", runURL: p.PageURL}
	for _, at := range p.Places {
		name := at.name()
		if l := link(name, at.Row.URL); l != "" && at.Row.Phase != PhaseUnchanged {
			name = l
		}
		set.rows = append(set.rows, fmt.Sprintf("| %s | %s | %s |\n", name, at.Row.ChangesText(), at.Row.State))
	}
	return set.render(budget)
}

// closingLine says in which order the environments apply, and links to what the note leaves out.
func (p Pull) closingLine() string {
	var parts []string
	if l := link("Whole plan", p.PageURL); l != "" {
		parts = append(parts, l)
	}
	planned := p.where(func(at Place) bool { return at.Report.Stage == report.Plan && at.Report.Head != "" })
	for _, at := range planned {
		if l := textPlanLink(at.Input); l != "" && at.LogURL != "" {
			parts = append(parts, strings.TrimPrefix(l, " · "))
			break
		}
	}
	if len(planned) > 0 && !p.Merged {
		parts = append(parts, "commit "+sha(planned[0].Report.Head))
	}
	line := strings.TrimSpace(p.order() + " " + strings.Join(parts, " · "))
	if line == "" {
		return ""
	}
	return capital(line) + "\n\n"
}

func (p Pull) order() string {
	var envs, pairs []string
	chain := true
	last := ""
	for _, at := range p.where(func(at Place) bool { return at.Progress == "" && at.Report.Status == report.Planned && !at.NothingDue }) {
		if slices.Contains(envs, Text(at.Report.Env)) {
			continue
		}
		chain = chain && at.ApplyOnMerge && (last == "" || slices.Contains(p.before(at), last))
		last = at.Report.Env
		envs = append(envs, Text(last))
		var first []string
		for name := range strings.FieldsSeq(at.Row.After) {
			first = append(first, Text(name))
		}
		if len(first) > 0 {
			pairs = append(pairs, Text(last)+" applies after "+andList(first))
		}
	}
	switch {
	case len(envs) < 2 || len(pairs) == 0:
		return ""
	case chain:
		return "After the merge, these apply in order: " + strings.Join(envs, ", ") + "."
	}
	return "After the merge, " + andList(pairs) + "."
}

func (p Pull) footer() string {
	return footer(Input{NotIsolated: slices.ContainsFunc(p.Places, func(at Place) bool { return at.NotIsolated })})
}
