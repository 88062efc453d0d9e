package pages

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// WeightOf counts a change set; nil counts as empty.
func WeightOf(doc *changeset.Document) Weight {
	t := changes.Count(doc)
	return Weight{Destroy: t.Delete, Replace: t.Replace, Forget: t.Forget, Create: t.Create, Update: t.Update, Import: t.Import}
}

// MembersOf returns the rows of a report's members, by wave and name. approvers is by member, and may be nil.
func MembersOf(r report.Report, approvers map[string][]string) []Member {
	wave := map[string]int{}
	for i, components := range r.Selection.Waves {
		for _, c := range components {
			wave[c] = i + 1
		}
	}
	rows := make([]Member, 0, len(r.Members))
	for _, m := range r.Members {
		row := Member{Wave: wave[m.Component], Name: m.Member, Component: m.Component, Status: string(m.Status), Unknown: m.IsHole(),
			Create: m.Counts.Create, Update: m.Counts.Update, Replace: m.Counts.Replace, Delete: m.Counts.Delete, Error: m.Error}
		row.Remark = remark(r, m, approvers[m.Member])
		rows = append(rows, row)
	}
	slices.SortStableFunc(rows, func(a, b Member) int {
		return cmp.Or(cmp.Compare(a.Wave, b.Wave), cmp.Compare(a.Name, b.Name))
	})
	return rows
}

// by adds to a status the root that caused it, if any.
func by(status, root string) string {
	switch {
	case root == "":
		return status
	case status == string(report.MemberBlocked):
		return "blocked by " + root + ", not run"
	}
	return status + " by " + root
}

func remark(r report.Report, m report.Member, approvers []string) string {
	var parts []string
	later, asked := r.LaterOf(m)
	switch {
	case asked && later.Status == report.WaveWaiting:
		parts = append(parts, "waits for an approval")
	case asked:
		parts = append(parts, later.Name+", approved by "+strings.Join(later.ApprovedBy, ", "))
	default:
		parts = append(parts, covered(r, m, approvers)...)
	}
	if m.BlockedBy != "" && (!asked || m.Status != report.MemberHeld) {
		parts = append(parts, by(string(m.Status), m.BlockedBy))
	}
	if m.Moved {
		parts = append(parts, "its target moved since the plan, nothing applied")
	}
	if !asked { // a round has planned it again, so these notes would be stale
		for _, u := range m.UnknownInputs {
			parts = append(parts, "inputs from "+u.From+"; re-checked on apply ("+u.From+"."+u.Output+")")
		}
		if !m.CloudReadAt.IsZero() {
			parts = append(parts, "an earlier plan read the cloud at "+m.CloudReadAt.UTC().Format("2006-01-02 15:04")+" UTC")
		}
		if m.WaitReason != "" {
			parts = append(parts, m.WaitReason)
		}
		if len(m.PlannedInputs) > 0 {
			parts = append(parts, "planned with the new value of "+strings.Join(m.PlannedInputs, ", "))
		}
	}
	return strings.Join(parts, "; ")
}

// covered says which approval covers a member, or why none does.
func covered(r report.Report, m report.Member, approvers []string) []string {
	if r.Green == nil {
		return nil
	}
	for _, c := range r.Green.Cover {
		switch {
		case c.Member != m.Member:
		case c.Status == report.Uncovered:
			return []string{"not covered: " + c.Reason}
		case c.Status == report.NothingDue:
			return []string{"nothing to apply"}
		case c.By != nil && c.By.Op != "":
			return []string{"covered by " + cmp.Or(strings.Join(approvers, ", "), strings.Join(r.Approval.ApprovedBy, ", "), "an earlier approval")}
		case c.By != nil:
			return []string{fmt.Sprintf("covered by #%d", c.By.PR)}
		}
	}
	return nil
}

// ApprovalsOf returns the merges of an apply, and the members that each one's approval covers.
func ApprovalsOf(r report.Report, prURL func(pr int) string) []Approval {
	if r.Green == nil {
		return nil
	}
	var out []Approval
	for _, m := range r.Green.Merges {
		a := Approval{Commit: m.Commit, ApprovedBy: m.ApprovedBy}
		if m.PR != nil {
			a.PR, a.PRURL = *m.PR, prURL(*m.PR)
			for _, c := range r.Green.Cover {
				if c.By != nil && c.By.PR == *m.PR {
					a.Covers = append(a.Covers, c.Member)
				}
			}
		}
		if m.Approved != nil {
			a.Digest = m.Approved.String()
		}
		out = append(out, a)
	}
	return out
}

// NamedOf lists what a report's plan destroys, replaces or forgets, and what runs
// code.
func NamedOf(r report.Report) (all []Named) {
	for _, h := range note.Highlights(r) {
		all = append(all, Named(h))
	}
	return all
}

// NamedIn is NamedOf of one document; runs is by member.
func NamedIn(doc *changeset.Document, runs map[string]report.RunsCode) []Named {
	return NamedOf(report.Report{ChangeSet: doc, RunsCode: runs})
}

// maxChanges keeps a page of a very large plan readable; the filter finds the
// rest.
const maxChanges = 1000

// maxCompleteLines is the length from which a page shortens attributes as a note does.
const maxCompleteLines = 20_000

func planOf(doc *changeset.Document, renderer changes.Renderer, query string) (members []PlanMember, found, total int) {
	if doc == nil {
		return nil, 0, 0
	}
	query = strings.ToLower(strings.TrimSpace(query))
	index := map[string]int{}
	for _, m := range doc.Members {
		index[m.Member] = len(members)
		pm := PlanMember{Name: m.Member, Status: string(m.Status), Error: m.Error}
		if m.PlanDigest != nil {
			pm.Digest = m.PlanDigest.String()
		}
		for _, h := range m.Holes {
			pm.Holes = append(pm.Holes, Hole{Address: h.Address, Reason: h.Reason})
		}
		members = append(members, pm)
	}
	for _, s := range doc.SideEffects {
		if i, ok := index[s.Member]; ok {
			members[i].SideEffects = append(members[i].SideEffects, Named{What: "triggers", Name: s.Address, Extra: s.Trigger})
		}
	}
	var shown []changeset.Entry
	for _, e := range doc.Entries {
		if _, ok := index[e.Member]; !ok || !changes.Changing(e) {
			continue
		}
		total++
		if !matches(e, query) {
			continue
		}
		found++
		if found <= maxChanges || e.Action == changeset.Delete || e.Action == changeset.Replace {
			shown = append(shown, e)
		}
	}
	lines := 0
	for _, block := range renderer.Blocks(shown) {
		renderer.Complete = lines < maxCompleteLines
		change := changeOf(block, renderer)
		lines += len(change.Lines)
		i := index[block[0].Member]
		members[i].Changes = append(members[i].Changes, change)
	}
	if query != "" {
		members = keepFound(members)
	}
	return members, found, total
}

func changeOf(b changes.Block, renderer changes.Renderer) Change {
	e := b[0]
	return Change{
		Action: string(e.Action), Symbol: changes.Symbol(e), Name: b.Name(), Import: e.Importing, Lines: renderer.Lines(b),
		Others: len(b) - 1, UndoesDrift: renderer.UndoesDrift(e), Forcing: strings.Join(renderer.Forcing(e), ", "),
	}
}

func matches(e changeset.Entry, query string) bool {
	if query == "" {
		return true
	}
	words := []string{e.Member, changes.Name(e), e.Type, string(e.Action)}
	for _, a := range e.Attributes {
		words = append(words, a.Path)
	}
	for _, w := range words {
		if strings.Contains(strings.ToLower(w), query) {
			return true
		}
	}
	return false
}

func keepFound(members []PlanMember) []PlanMember {
	var kept []PlanMember
	for _, m := range members {
		if len(m.Changes) > 0 {
			kept = append(kept, m)
		}
	}
	return kept
}
