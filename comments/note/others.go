package note

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Part is a change or a root in a plan.
type Part = report.Part

// Story separates a pull request's own changes from those of other merges, so that its note can focus on them.
type Story struct {
	// Inherited has the parts of the plans that come from other merges. The note shows them only beside an approve line
	// that approves them.
	Inherited map[Part][]report.Merge
	// Blockers are the roots of other merges that the pull request waits for. OnlyBlocked reports that it
	// waits for nothing else.
	Blockers    []Blocker
	OnlyBlocked bool
	// AlsoApproved has, for each gate, the other merges that lack an approval and would get one there.
	AlsoApproved map[string][]report.Merge
	// Settled are the pull request's own changes that the report lacks, because they are no longer planned.
	Settled []Settled
	// Credits says who approved the changes that have run. For those roots it replaces what the report says.
	Credits credit.Roots
	// Merged is set after the merge, and Final once the note will not change again.
	Merged, Final bool
}

// Blocker is a stopped root that has changes of other merges, and that the pull request waits for.
type Blocker struct {
	Root   string
	Merges []report.Merge
	Stop   record.Stop
}

// Settled is a change with what has become of it, such as "superseded".
type Settled struct {
	changeset.Entry

	Fate string
}

func (s Story) inheritsRoot(root string) bool {
	_, found := s.Inherited[Part{Root: root}]
	return found
}

func (s Story) inherits(e changeset.Entry) bool {
	_, found := s.Inherited[report.PartOf(e)]
	return found || s.inheritsRoot(e.Member)
}

// Own returns the report without the changes that are inherited from other merges.
func (s Story) Own(r report.Report) report.Report {
	if len(s.Inherited) == 0 {
		return r
	}
	return r.Only(func(root string) bool { return !s.inheritsRoot(root) }, func(e changeset.Entry) bool { return !s.inherits(e) })
}

func (s Story) ownNeeds(needs []gate.Need) []gate.Need {
	return slices.DeleteFunc(slices.Clone(needs), func(n gate.Need) bool { return s.inheritsRoot(n.Member) })
}

// narrowed leaves only the pull request's own changes in the report.
func (in Input) narrowed() Input {
	if in.whole == nil && len(in.Story.Inherited) > 0 {
		in.whole, in.Report = new(in.Report), in.Story.Own(in.Report)
	}
	return in
}

// wholeReport is the report with the inherited changes.
func (in Input) wholeReport() report.Report { return *cmp.Or(in.whole, &in.Report) }

// inheritedPlan is the part of a plan that some other merges added.
type inheritedPlan struct {
	report.Report

	from string
	// named reports that the note lists what it destroys and runs elsewhere.
	named bool
}

// inheritedIn splits the inherited changes of a plan by where they are from.
func (in Input) inheritedIn(r report.Report) (plans []inheritedPlan) {
	const most = 5
	from := map[Part]string{}
	origins := in.origins()
	for _, m := range r.Members {
		if part := (Part{Root: m.Member}); in.Story.inheritsRoot(m.Member) {
			from[part] = origins.describe(in.Story.Inherited[part])
		}
	}
	for _, e := range cmp.Or(r.ChangeSet, &changeset.Document{}).Entries {
		if part := report.PartOf(e); changes.Changing(e) && in.Story.inherits(e) && !in.Story.inheritsRoot(e.Member) {
			from[part] = origins.describe(in.Story.Inherited[part])
		}
	}
	labels := slices.Compact(slices.Sorted(maps.Values(from)))
	if len(labels) > most {
		for part := range from {
			from[part] = otherMerges
		}
		labels = []string{otherMerges}
	}
	for _, label := range labels {
		if plan := partsOf(r, func(p Part) bool { return from[p] == label }, in.Story.Own(r).Warnings); !isEmpty(plan) {
			plans = append(plans, inheritedPlan{Report: plan, from: label})
		}
	}
	return plans
}

// partsOf returns the report with only the roots and changes for which has returns true. Most of a root's details are kept
// only if has accepts the whole root.
func partsOf(r report.Report, has func(Part) bool, shownWarnings []string) report.Report {
	hasEntry := func(e changeset.Entry) bool { return has(Part{Root: e.Member}) || has(report.PartOf(e)) }
	roots := map[string]bool{}
	for _, e := range cmp.Or(r.ChangeSet, &changeset.Document{}).Entries {
		roots[e.Member] = roots[e.Member] || hasEntry(e)
	}
	whole := r.Only(func(root string) bool { return has(Part{Root: root}) }, hasEntry)
	r = r.Only(func(root string) bool { return roots[root] || has(Part{Root: root}) }, hasEntry)
	for root, code := range r.RunsCode {
		if !has(Part{Root: root}) {
			r.RunsCode[root] = report.RunsCode{Provisioners: code.Provisioners}
		}
	}
	for root, d := range r.Details {
		if !has(Part{Root: root}) {
			r.Details[root] = report.Details{Details: terraform.Details{Partial: d.Partial, Causes: d.Causes, Resources: d.Resources}}
		}
	}
	r.Warnings = slices.DeleteFunc(whole.Warnings, func(w string) bool { return slices.Contains(shownWarnings, w) })
	r.Status, r.StateChanges, r.Digest = report.Planned, nil, report.Report{}.Digest
	return r
}

func isEmpty(r report.Report) bool {
	return !slices.ContainsFunc(r.Members, func(m report.Member) bool { return !isIdle(r, m) })
}

const otherMerges = "other merges"

func (in Input) mergeNames(merges []report.Merge) string {
	return Origins{forge: in.Forge.Kind}.describe(merges)
}

// inheritedMain returns the changes of other merges in the main plan, if the note offers that plan's approve line or has
// offered it.
func (in Input) inheritedMain() []inheritedPlan {
	if in.whole == nil || in.Progress != "" || in.Report.Stage == report.Apply && !needsApproval(in) {
		return nil
	}
	return in.inheritedIn(*in.whole)
}

// inheritedLosses warns of what other merges destroy in the plan, because the counts leave that out.
func (in Input) inheritedLosses() []string {
	lost := map[Part]bool{} // a set, because a gate's plan can repeat the main one
	for _, p := range slices.Concat(in.inheritedMain(), in.inheritedAtGates()) {
		for _, e := range cmp.Or(p.ChangeSet, &changeset.Document{}).Entries {
			if e.Action == changeset.Delete || e.Action == changeset.Replace {
				lost[report.PartOf(e)] = true
			}
		}
	}
	if len(lost) == 0 {
		return nil
	}
	return []string{"**Inherited changes destroy or replace " + plural(len(lost), "resource") + ".** An approval of this plan approves those too."}
}

// waitingGates returns the waiting gates of the roots, rounds and waves that the note shows.
func (in Input) waitingGates() (gates []string) {
	if a, ok := waitingAt(in.Report); ok && !a.round.Roots {
		gates = append(gates, a.line.Gate)
	}
	all, each := rootGates(in.Report)
	for _, round := range append(each, all) {
		gates = append(gates, round.Gate)
	}
	return gates
}

// inheritedAtGates returns the inherited changes at the waiting gates.
func (in Input) inheritedAtGates() (plans []inheritedPlan) {
	for _, name := range in.waitingGates() {
		if whole, known := in.wholeAskedAt(name); known {
			plans = append(plans, in.inheritedIn(whole)...)
		}
	}
	return plans
}

// showsOnlyGates reports that each root of a merged pull request is at a gate whose plan the note shows.
func (in Input) showsOnlyGates() bool {
	var shown []string
	for _, gate := range offeredRootGates(in.Report) {
		shown = append(shown, rootsOf(gate)...)
	}
	return in.Story.Merged && len(shown) > 0 && !slices.ContainsFunc(in.Report.Members, func(m report.Member) bool { return !slices.Contains(shown, m.Member) })
}

func (p inheritedPlan) line() string {
	return "**Inherited from " + p.from + "**, and approved with this plan: " + countsLine(p.Report) + "\n"
}

// inheritedBlock shows the changes of other merges in at most room code points. It returns what does not fit as folded
// parts.
func inheritedBlock(plans []inheritedPlan, room int, runURL string) (text string, folded []foldedPart) {
	for i, p := range plans {
		share := (room - length(text)) / (len(plans) - i)
		block := p.line() + "\n"
		if !p.named {
			block += namesOf(p.Report).render(share-length(block), runURL)
		}
		open := diffOf(p.ChangeSet, p.Details, (share-length(block))/2)
		block += open.text
		text += block + detailLists(p.Report, min(detailsRoom, share-length(block)), runURL)
		folded = append(folded, open.rest([]foldedPart{whatChanges("Inherited changes, ", p.ChangeSet)},
			outputValues("Inherited outputs, ", p.ChangeSet, p.Details), attributes("Inherited attributes, ", p.ChangeSet, p.Details))...)
	}
	return text, folded
}

// blockersLine names the roots of other merges that the pull request waits for.
func blockersLine(in Input) string {
	const shown = 5
	blockers := in.Story.Blockers
	if len(blockers) == 0 || in.Progress != "" {
		return ""
	}
	var parts []string
	for _, b := range blockers[:min(len(blockers), shown)] {
		words := Inline(b.Root) + " of " + in.mergeNames(b.Merges) + " " + in.stopWords(b.Stop)
		if b.Stop.Cause == record.Failed || b.Stop.Cause == record.Cancelled {
			words += " (" + Inline("chant apply "+in.Report.Env+" "+b.Root) + " retries it)"
		}
		parts = append(parts, words)
	}
	if rest := len(blockers) - shown; rest > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", rest))
	}
	return heldStart + strings.Join(parts, "; ") + ".\n"
}

// blockedWords is the verdict of a pull request that waits only for others, or "".
func (in Input) blockedWords() string {
	if !in.Story.OnlyBlocked || cancellation(in.Report) != "" {
		return ""
	}
	var roots []string
	for _, b := range in.Story.Blockers {
		roots = append(roots, b.Root)
	}
	return "waits for another change in " + nameList(roots, 3)
}

// mergesIn returns the other merges that have changes in a root.
func (s Story) mergesIn(root string) (merges []report.Merge) {
	for part, from := range s.Inherited {
		if part.Root == root {
			merges = append(merges, from...)
		}
	}
	slices.SortFunc(merges, func(a, b report.Merge) int {
		return cmp.Or(*cmp.Or(b.PR, new(0))-*cmp.Or(a.PR, new(0)), strings.Compare(a.Commit, b.Commit))
	})
	return slices.CompactFunc(merges, func(a, b report.Merge) bool { return a.Commit == b.Commit })
}

// storyRows lists the pull request's changes that other merges also contribute to, and what has become of each.
func storyRows(in Input) rowSet {
	set := rowSet{noun: "change", runURL: in.RunURL}
	for _, e := range cmp.Or(in.Report.ChangeSet, &changeset.Document{}).Entries {
		if from := in.Story.Inherited[report.PartOf(e).Share()]; len(from) > 0 {
			set.rows = append(set.rows, fmt.Sprintf("- **Shared with %s:** the diff of %s in %s has their changes, and any that you make to it\n", in.mergeNames(from), Inline(changes.Name(e)), Inline(e.Member)))
		}
	}
	for _, root := range detailedMembers(in.Report) {
		if from := in.Story.Inherited[report.OutputsOf(root).Share()]; len(from) > 0 {
			set.rows = append(set.rows, fmt.Sprintf("- The output changes of %s may be from %s, in the same apply\n", Inline(root), in.mergeNames(from)))
		}
	}
	set.rows = append(outcomeRows(in), set.rows...)
	return set
}

const finalLine = "<!-- chant-final -->"

// IsFinal reports whether a note says that it will not change again.
func IsFinal(body string) bool {
	hidden, _, _ := strings.Cut(body, "\n### ")
	return strings.Contains(hidden, "\n"+finalLine)
}
