package runview

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/report"
)

// HotfixGate returns a hotfix gate that an apply offers, with its plan.
func HotfixGate(a *applying.Apply, name string) (_ applying.GatedPlan, found bool) {
	for _, g := range a.Gates.OfKind(applygates.Hotfix) {
		if g.Name == name {
			plan := a.HotfixWith(g.Digest)
			return applying.GatedPlan{Gate: g.Gate, Plan: plan}, plan != nil
		}
	}
	return applying.GatedPlan{}, false
}

// WithPendingCounts returns a report in which each root that waits in a round or a wave has the counts of that plan. Those of
// its first plan may be zero.
func WithPendingCounts(a *applying.Apply, r report.Report) report.Report {
	r.Members = slices.Clone(r.Members)
	for _, g := range applying.ClosedGates(a) {
		for i, m := range r.Members {
			if later, asked := r.LaterOf(m); asked && later.Gate == g.Name && g.Plan != nil && g.Plan.Document != nil {
				t := changes.Count(&changeset.Document{Entries: g.Plan.Document.EntriesOf(m.Member)})
				r.Members[i].Counts = report.Counts{Create: t.Create, Update: t.Update, Replace: t.Replace, Delete: t.Delete}
			}
		}
	}
	return r
}

// ApproversByRoot returns who approved the plans that cover each root. It is never nil.
func ApproversByRoot(a *applying.Apply) map[string][]string {
	all := map[string][]string{}
	for _, p := range a.AllPasses() {
		for _, key := range slices.Sorted(maps.Keys(p.Covering)) {
			for _, member := range p.Covering[key] {
				all[member] = lists.Union(all[member], a.Approvers[key])
			}
		}
	}
	return all
}
