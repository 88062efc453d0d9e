package note

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

// names lists what the environments destroy, replace, forget and run, also at their gates and for other merges.
func (p Pull) names() nameSet {
	return p.merged(func(at Place) (sets []nameSet) {
		for _, plan := range at.offeredPlans() {
			set := namesOf(plan.Report)
			for _, kind := range set {
				for i := range kind.items {
					if plan.from != "" {
						kind.items[i].from = "from " + plan.from
					}
				}
			}
			sets = append(sets, set)
		}
		return sets
	})
}

var pastVerbs = map[string]string{"destroy": "destroyed", "replace": "replaced", "forget": "forgot"}

// sharedName is one listed change, such as a destroyed resource, that several environments have, each in one root.
type sharedName struct {
	named

	envs, roots []string
}

// merged returns the listed changes of all environments, as of returns them, with equal changes joined into one entry.
func (p Pull) merged(of func(Place) []nameSet) (all nameSet) {
	type key struct{ verb, name, extra, from string }
	known := map[key][]*sharedName{}
	byVerb := map[string][]*sharedName{}
	for _, at := range p.Places {
		env := at.name()
		seen := map[key][]string{}
		for _, kind := range slices.Concat(of(at)...) {
			if at.Row.Phase == PhaseApplied {
				kind.verb = cmp.Or(pastVerbs[kind.verb], kind.verb)
			}
			if !slices.ContainsFunc(all, func(k namedKind) bool { return k.verb == kind.verb }) {
				all = append(all, namedKind{verb: kind.verb, noun: kind.noun})
			}
			for _, n := range kind.items {
				id := key{kind.verb, n.name, n.extra, n.from}
				if slices.Contains(seen[id], n.member) { // a gate's plan can repeat the main one
					continue
				}
				nth := len(seen[id])
				seen[id] = append(seen[id], n.member)
				if nth == len(known[id]) {
					known[id] = append(known[id], &sharedName{named: n})
					byVerb[kind.verb] = append(byVerb[kind.verb], known[id][nth])
				}
				known[id][nth].envs = append(known[id][nth].envs, env)
				known[id][nth].roots = append(known[id][nth].roots, n.member)
			}
		}
	}
	for i, kind := range all {
		for _, n := range byVerb[kind.verb] {
			n.member = strings.Join(n.envs, ", ")
			if roots := strings.Join(slices.Compact(n.roots), ", "); strings.ReplaceAll(roots, "`", "") != n.member {
				n.member += " (" + roots + ")"
			}
			all[i].items = append(all[i].items, n.named)
		}
	}
	slices.SortStableFunc(all, func(a, b namedKind) int { return lossRank(a.verb) - lossRank(b.verb) })
	return nonEmpty(all...)
}

// lossRank returns a sort key for the verb of a change: destructive changes come first, and planned ones before those that
// have happened.
func lossRank(verb string) int {
	losses := []string{"destroy", "replace", "forget", "destroyed", "replaced", "forgot"}
	if i := slices.Index(losses, verb); i >= 0 {
		return i
	}
	return len(losses)
}

// origin identifies a group of changes in the note: their workspace project, and the other merges that they come from, if
// any.
type origin struct{ projectName, from string }

// shownPlans returns the plans that the note shows below the environments' sections, grouped by origin. Plans that wait at
// gates are shown in the sections instead.
func (p Pull) shownPlans() (origins []origin, plans map[origin][]Place) {
	plans = map[origin][]Place{}
	for _, at := range p.Places {
		for _, plan := range append([]inheritedPlan{{Report: at.outsideGates()}}, at.inheritedMain()...) {
			id := origin{at.Report.Project, plan.from}
			if plans[id] == nil {
				origins = append(origins, id)
			}
			part := at
			part.Report = plan.Report
			plans[id] = append(plans[id], part)
		}
	}
	slices.SortStableFunc(origins, func(a, b origin) int { return one(a.from != "") - one(b.from != "") })
	return origins, plans
}

// outsideGates returns the report without the roots that wait at a gate and whose whole diff the environment's section
// already shows.
func (at Place) outsideGates() report.Report {
	var shown []string
	for _, gate := range offeredRootGates(at.Report) {
		if plan, known := at.askedAt(gate.Gate, gate.Digest); known && at.Progress == "" && diffOf(plan.ChangeSet, plan.Details, askedRoom).values {
			shown = append(shown, rootsOf(gate)...)
		}
	}
	if len(shown) == 0 {
		return at.Report
	}
	return at.Report.Only(func(root string) bool { return !slices.Contains(shown, root) }, func(changeset.Entry) bool { return true })
}

// diffs shows each change once, with the environments that have it. It returns what is too long as folded parts.
func (p Pull) diffs(budget int) (text string, folded []foldedPart) {
	origins, plans := p.shownPlans()
	lists := p.lists(plans, origins, min(detailsRoom, budget/3))
	budget -= length(lists)
	for _, id := range origins {
		var each []changes.Plan
		for _, at := range plans[id] {
			each = append(each, changes.Plan{Env: at.Report.Env, Document: at.Report.ChangeSet, Details: at.Report.Details, Complete: p.Whole})
		}
		for _, part := range changes.Combine(each) {
			open, rest := p.partBlock(id, part, (budget-length(text))/2)
			text += open
			folded = append(folded, rest...)
		}
	}
	return text + lists, folded
}

func (p Pull) partBlock(id origin, part changes.Part, room int) (text string, folded []foldedPart) {
	doc := part.Document
	label := p.partLabel(id, part)
	alike := shared(changes.Shared(doc))
	title := " in " + htmlNames(part.Envs) + ", "
	if part.Differs {
		title = " in " + htmlNames(part.Envs) + differently + ", "
	}
	list := []foldedPart{whatChanges("What changes"+title, doc)}
	var open diff
	if len(alike) > 0 {
		list = alike.whatChanges(unit(doc))
		text = label + "\n\n" + alike.table(unit(doc), room-length(label)-reserve, p.PageURL)
		part.Document = alike.examplesFirst(doc)
	} else if open = diffOfPart(part, room-length(label)); open.text != "" {
		diff, repeats := strings.CutPrefix(open.text, Inline(strings.Join(part.Envs, ", "))) // the label already has these names
		if !repeats {
			diff = " " + diff
		}
		text = strings.TrimSpace(label+diff) + "\n\n"
	} else {
		text = strings.TrimSpace(fmt.Sprintf("%s %s in %s, too many to show here.", label, plural(len(doc.Entries), "change"), plural(len(doc.Members), unit(doc)))) + "\n\n"
	}
	if length(text) > room {
		text = ""
		open = diff{}
	}
	return text, open.rest(list, outputsOfPart("Outputs"+title, part), attributesOfPart("Attributes"+title, part))
}

const differently = ", with different values"

// partLabel names the environments that have a part of the diff. It says "only" if that is known: before the merge, and
// once the others are planned.
func (p Pull) partLabel(id origin, part changes.Part) string {
	project := p.where(func(at Place) bool { return at.Report.Project == id.projectName })
	having := slices.DeleteFunc(slices.Clone(project), func(at Place) bool { return !slices.Contains(part.Envs, at.Report.Env) })
	known := !p.Merged && !slices.ContainsFunc(project, func(at Place) bool { return !at.Row.Changes.Complete })
	label := "In " + placeNames(having)
	if isException(having, project) && known && id.from == "" {
		label = "Only in " + placeNames(having)
	}
	if part.Differs {
		label += differently
	}
	switch {
	case id.from != "":
		return "**" + label + ", from " + id.from + "**, and approved with this plan:"
	case len(p.Places) == 1:
		return ""
	}
	return "**" + label + ":**"
}

// isException reports whether a change is worth pointing out because some affected environments lack it.
func isException(having, all []Place) bool {
	if len(having) == 1 {
		return len(all) > 1
	}
	affected := slices.DeleteFunc(slices.Clone(all), func(at Place) bool { return at.Row.Phase == PhaseUnchanged })
	return len(having) < len(affected)
}

// lists has the outputs, moves and imports, the findings that deny nothing, and the warnings of roots.
func (p Pull) lists(plans map[origin][]Place, origins []origin, budget int) string {
	all := report.Report{Details: map[string]report.Details{}}
	others := map[string][]nameSet{}
	for _, id := range origins {
		for _, at := range plans[id] {
			others[at.name()] = append(others[at.name()], otherNames(at.Report))
			for root, d := range at.Report.Details {
				if !strings.Contains(root, at.Report.Env) && len(p.Places) > 1 {
					root = at.Report.Env + ": " + root
				}
				known := all.Details[root]
				if at.Row.Phase != PhaseApplied { // warnings are useful only before the apply
					known.Warnings = append(known.Warnings, d.Warnings...)
				}
				known.Findings = append(known.Findings, slices.DeleteFunc(slices.Clone(d.Findings), isDenial)...)
				known.Unchecked = known.Unchecked || d.Unchecked
				all.Details[root] = known
			}
		}
	}
	text := detailLists(all, budget/2, p.PageURL)
	text = p.merged(func(at Place) []nameSet { return others[at.name()] }).render(budget-length(text), p.PageURL) + text
	if length(text) > budget {
		return ""
	}
	return text
}

func isDenial(f terraform.Finding) bool { return f.Level == terraform.Denied }

// history returns the folded parts that only explain how the pull request reached its state.
func (p Pull) history() []foldedPart {
	var blocks, before []func() string
	for _, at := range p.Places {
		if text := groups(at.Input) + waves(at.Input) + rounds(at.Input); text != "" {
			blocks = append(blocks, func() string { return "**In " + at.name() + ":**\n\n" + text })
		}
		for i := range at.Earlier {
			before = append(before, func() string { return "In " + at.name() + ", " + earlier(at.Input).block(i) })
		}
	}
	parts := []foldedPart{
		{summary: "Steps of the apply", noun: "list of steps", n: len(blocks), block: func(i int) string { return blocks[i]() }},
		{summary: "Earlier plans", noun: "earlier plan", n: len(before), block: func(i int) string { return before[i]() }},
	}
	return append(p.gateFolds(), parts...)
}

// gateFolds returns, as folded parts, what the environments' sections leave out of the plans that wait at gates.
func (p Pull) gateFolds() (parts []foldedPart) {
	for _, at := range p.where(func(at Place) bool { return at.Progress == "" && at.Row.Phase != PhaseApplied }) {
		own, inherited := askedFolds(at.Input)
		for _, part := range append(own, inherited...) {
			part.summary = htmlNames([]string{at.Report.Env}) + ": " + part.summary
			parts = append(parts, part)
		}
	}
	return parts
}
