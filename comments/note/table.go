package note

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// rowSet is a table whose rows may be left out from the end.
type rowSet struct {
	header, noun, runURL string
	rows                 []string
	// onlyCounts says that a table of members has no wave, status or remark.
	onlyCounts bool
}

// render keeps as many rows as fit and counts the rest. With no room at all it
// is one sentence.
func (s rowSet) render(budget int) string {
	if len(s.rows) == 0 {
		return ""
	}
	all := length(s.header) + 1
	for _, r := range s.rows {
		all += length(r)
	}
	if all <= budget {
		return s.header + strings.Join(s.rows, "") + "\n"
	}
	where := ""
	if l := link("web page", s.runURL); l != "" {
		where = ", on the " + l
	}
	closing := func(rest int) string {
		return fmt.Sprintf("\nand %s more%s\n\n", plural(rest, s.noun), where)
	}
	budget -= length(s.header) + length(closing(len(s.rows)))
	kept := 0
	for kept < len(s.rows) && length(s.rows[kept]) <= budget {
		budget -= length(s.rows[kept])
		kept++
	}
	if kept == 0 {
		return plural(len(s.rows), s.noun) + where + "\n\n"
	}
	return s.header + strings.Join(s.rows[:kept], "") + closing(len(s.rows)-kept)
}

// manyIdle is the number of unchanged members from which they are folded. A change may plan hundreds of roots and alter
// only a few.
const manyIdle = 6

// memberRows is a row for each member. It folds members without a change, if they are many, and
// planned members about which the table of groups says everything.
func memberRows(in Input, alike shared) (set rowSet, folded []foldedPart) {
	r := in.Report
	set = rowSet{noun: unit(r.ChangeSet), runURL: in.RunURL}
	apply := r.Stage == report.Apply
	wave := map[string]int{}
	for i, components := range r.Selection.Waves {
		for _, c := range components {
			wave[c] = i + 1
		}
	}
	members := slices.Clone(r.Members)
	slices.SortStableFunc(members, func(a, b report.Member) int {
		return cmp.Or(cmp.Compare(wave[a.Component], wave[b.Component]), cmp.Compare(a.Member, b.Member))
	})
	without := slices.DeleteFunc(slices.Clone(members), func(m report.Member) bool { return !isIdle(r, m) })
	if len(without) < manyIdle {
		without = nil
	}
	said := map[string]string{}
	for _, m := range members {
		if remark := remarks(in, m); remark != "" {
			said[m.Member] = remark
		}
	}
	// A column that would be the same in every row is left out.
	waved, remarked := len(r.Selection.Waves) > 1, apply || len(said) > 0
	row := func(number, member, status, counts, remark string) string {
		cells := []string{member, counts}
		if apply {
			cells = []string{member, status, counts}
		}
		if waved {
			cells = slices.Insert(cells, 0, number)
		}
		if apply {
			remark = cmp.Or(remark, "–")
		}
		if remarked {
			cells = append(cells, remark)
		}
		return "| " + strings.Join(cells, " | ") + " |\n"
	}
	last, title := "", "Counts, "
	if apply {
		last = "covered by"
	}
	if waved {
		title = "Waves and counts, "
	}
	set.header = row("wave", set.noun, "status", "create | update | replace | destroy", last) +
		strings.ReplaceAll(row("---:", "---", "---", "---:|---:|---:|---:", "---"), " ", "")
	set.onlyCounts = !waved && !remarked
	repeated, grouped := set, alike.members()
	for _, m := range members {
		if len(without) > 0 && isIdle(r, m) {
			continue
		}
		number := "–"
		if w := wave[m.Component]; w > 0 {
			number = fmt.Sprint(w)
		}
		table := &set
		if !apply && grouped[m.Member] && said[m.Member] == groupRemark(r, m) {
			table = &repeated
		}
		table.rows = append(table.rows, row(number, Inline(m.Member), statusOf(r, m), countCells(in, m), said[m.Member]))
	}
	return set, []foldedPart{idlePart(without, set.noun), repeated.folded(title)}
}

// isIdle reports whether a member has no changes and nothing to remark on.
func isIdle(r report.Report, m report.Member) bool {
	if m.PlanDigest == nil || m.Counts != (report.Counts{}) || len(m.UnknownInputs) > 0 || holeRemark(r, m) != "" {
		return false
	}
	if m.Status != report.MemberPlanned && m.Status != report.MemberApplied {
		return false
	}
	if _, asked := r.LaterOf(m); asked || r.Details[m.Member].Changes() {
		return false
	}
	if c, ok := coverOf(r, m); ok && c.Status != report.NothingDue {
		return false
	}
	return r.ChangeSet == nil || !slices.ContainsFunc(r.ChangeSet.EntriesOf(m.Member), changes.Changing)
}

func idlePart(idle []report.Member, noun string) foldedPart {
	const perBlock = 50
	blocks := slices.Collect(slices.Chunk(memberNames(idle), perBlock))
	return foldedPart{
		summary: plural(len(idle), noun) + " without a change",
		noun:    "list of " + noun + "s without a change",
		n:       len(blocks),
		block:   func(i int) string { return nameList(blocks[i], perBlock) + "\n" },
	}
}

// statusOf returns a member's status in an apply. One that had nothing to apply is not shown as applied.
func statusOf(r report.Report, m report.Member) string {
	if c, ok := coverOf(r, m); ok && c.Status == report.NothingDue && m.Status == report.MemberApplied {
		return "unchanged"
	}
	if wasCancelled(r, m) {
		return "cancelled"
	}
	return statusWord(m.Status)
}

// countCells returns a member's counts, with "?" if its inputs were unknown. For a member that was planned again in a
// round or a wave, they are those of that plan.
func countCells(in Input, m report.Member) string {
	if later, asked := in.Report.LaterOf(m); asked {
		if plan, ok := in.askedAt(later.Gate, digest.Digest{}); ok {
			if later.Status == report.WaveWaiting { // an approval is of the root's whole plan, whichever merges it is from
				plan, _ = in.wholeAskedAt(later.Gate)
			}
			t := changes.Count(&changeset.Document{Entries: plan.ChangeSet.EntriesOf(m.Member)})
			return fmt.Sprintf("%d | %d | %d | %d", t.Create, t.Update, t.Replace, t.Delete)
		}
	}
	if m.IsHole() && !m.Provisional || isQueued(m) {
		return "? | ? | ? | ?"
	}
	if m.PlanDigest == nil && m.Counts == (report.Counts{}) {
		return "– | – | – | –"
	}
	return fmt.Sprintf("%d | %d | %d | %d", m.Counts.Create, m.Counts.Update, m.Counts.Replace, m.Counts.Delete)
}

func statusWord(s report.MemberStatus) string {
	switch s {
	case report.MemberPlanned, report.MemberApplied, report.MemberFailed, report.MemberBlocked:
		return string(s)
	case report.MemberHeld:
		return "held back"
	case report.MemberPlanFailed:
		return "did not plan"
	}
	return Inline(string(s))
}

// remarks is the last cell of a member's row: which approval covers it or why none does, failures, what stops it, what
// could not be planned, and its group.
func remarks(in Input, m report.Member) string {
	r := in.Report
	_, asked := r.LaterOf(m)
	parts := []string{decidedRemark(in, m)}
	stop := in.Held.Holds.Stopped[m.Member]
	unapproved := stop.Cause == record.NotApproved && !slices.Contains(in.deniedForGood(), m.Member)
	if r.Stage == report.Apply && (waitsOutside(stop.Cause) || unapproved) {
		parts, m.BlockedBy = []string{in.stopWords(stop)}, "" // the details are shown above the table
	}
	switch m.Status {
	case report.MemberPlanFailed:
		if r.Stage == report.Plan { // in an apply, the status column says so
			parts = append(parts, "did not plan")
		}
	case report.MemberFailed:
		if m.Moved {
			parts = append(parts, "its target moved since the plan, nothing applied")
		}
	case report.MemberBlocked:
		if m.BlockedBy != "" {
			parts = append(parts, "blocked by "+Inline(m.BlockedBy)+", not run")
		}
	case report.MemberHeld:
		if m.BlockedBy != "" && !asked {
			parts = append(parts, "held back with "+Inline(m.BlockedBy))
		}
	}
	if !asked { // a later round or wave has the real inputs
		parts = append(parts, inputRemark(m))
	}
	parts = append(parts, holeRemark(r, m), groupRemark(r, m))
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "; ")
}

// decidedRemark says who let a member apply, or why nobody did. A round or wave takes precedence over the approvals of
// merges.
func decidedRemark(in Input, m report.Member) string {
	r := in.Report
	later, asked := r.LaterOf(m)
	c, compared := coverOf(r, m)
	switch {
	case slices.Contains(in.deniedForGood(), m.Member):
		return "denied by policy"
	case later.Status == report.WaveWaiting && in.hasQuorumFor(m.Member):
		return "waits for an owner or a waiver"
	case later.Status == report.WaveWaiting:
		return "waits for an approval"
	case in.isCredited(m):
		return in.creditedRemark(m.Member)
	case len(later.ApprovedBy) > 0:
		return nameList(people(later.ApprovedBy), 3)
	case compared && (!asked || c.Status == report.Covered):
		return coverRemark(in, c)
	case asked || m.Status == report.MemberApplied:
		return in.approversOf(m.Member)
	}
	return ""
}

// approversOf names who approved a root, or else the report as a whole.
func (in Input) approversOf(root string) string {
	who := in.here(in.ApprovedBy[root])
	if len(who) == 0 {
		who = in.Report.Approval.ApprovedBy
	}
	return cmp.Or(nameList(people(who), 3), "approver not recorded")
}

func coverOf(r report.Report, m report.Member) (report.Cover, bool) {
	if r.Green == nil {
		return report.Cover{}, false
	}
	i := slices.IndexFunc(r.Green.Cover, func(c report.Cover) bool { return c.Member == m.Member })
	if i < 0 {
		return report.Cover{}, false
	}
	return r.Green.Cover[i], true
}

func coverRemark(in Input, c report.Cover) string {
	r := in.Report
	switch {
	case c.Status == report.NothingDue:
		return "nothing to apply"
	case c.Status == report.Uncovered:
		return "not covered: " + uncoveredReason(c)
	case c.By == nil || c.By.Op != "":
		return in.approversOf(c.Member)
	}
	for _, m := range r.Green.Merges {
		if m.PR != nil && *m.PR == c.By.PR && len(m.ApprovedBy) > 0 {
			return in.prName(c.By.PR) + ", " + nameList(people(m.ApprovedBy), 3)
		}
	}
	return in.prName(c.By.PR)
}

// inputRemark says where the inputs that change come from.
func inputRemark(m report.Member) string {
	if len(m.PlannedInputs) > 0 {
		return "planned with the new value of " + nameList(m.PlannedInputs, 5)
	}
	if len(m.UnknownInputs) == 0 {
		return ""
	}
	var from, outputs []string
	for _, u := range m.UnknownInputs {
		if !slices.Contains(from, u.From) {
			from = append(from, u.From)
		}
		outputs = append(outputs, u.From+"."+u.Output)
	}
	if m.Provisional {
		return fmt.Sprintf("provisional, on mock outputs; planned again once %s is known, and needs its own approval then", nameList(outputs, 5))
	}
	if m.Previewed {
		return fmt.Sprintf("preview with stand-ins for %s; needs another approval only if the real plan differs", nameList(outputs, 5))
	}
	remark := fmt.Sprintf("inputs from %s; re-checked on apply (%s), needs its own approval then", nameList(from, 5), nameList(outputs, 5))
	if m.WaitReason != "" {
		remark += ", because " + shortenText(m.WaitReason, 200)
	}
	return remark
}

// holeRemark names the parts of a member that could not be planned, other than those that wait for an upstream output.
func holeRemark(r report.Report, m report.Member) string {
	if r.ChangeSet == nil {
		return ""
	}
	doc, ok := r.ChangeSet.Member(m.Member)
	if !ok {
		return ""
	}
	var parts []string
	for _, h := range doc.Holes {
		if h.Type != changeset.InputHole {
			parts = append(parts, Inline(h.Address)+" ("+shortenText(h.Reason, 120)+")")
		}
	}
	if len(parts) == 0 {
		return ""
	}
	const shown = 3
	n := len(parts)
	if n > shown {
		parts = append(parts[:shown:shown], fmt.Sprintf("and %d more", n-shown))
	}
	return fmt.Sprintf("%s not planned: %s", plural(n, "part"), strings.Join(parts, ", "))
}

// fewOthers is how many members of its group a row names.
const fewOthers = 3

// groupRemark names the other members of a member's group if they are few. The table of groups names the rest.
func groupRemark(r report.Report, m report.Member) string {
	for _, g := range r.Groups {
		if !slices.Contains(g.Members, m.Member) {
			continue
		}
		others := slices.DeleteFunc(slices.Clone(g.Members), func(other string) bool { return other == m.Member })
		if len(others) > fewOthers {
			return "in group " + Inline(g.Group)
		}
		if len(others) > 0 {
			return "planned with " + nameList(others, fewOthers) + " as one group"
		}
	}
	return ""
}
