package applying

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/lists"
)

// HotfixGate returns a hotfix gate that an apply offers, with its plan.
func HotfixGate(a *Apply, name string) (_ GatedPlan, found bool) {
	for _, g := range a.Gates.OfKind(applygates.Hotfix) {
		if g.Name == name {
			plan := a.hotfixWith(g.Digest)
			return GatedPlan{Gate: g.Gate, Plan: plan}, plan != nil
		}
	}
	return GatedPlan{}, false
}

// ApproversByRoot returns who approved the plans that cover each member. It is never nil.
func ApproversByRoot(a *Apply) map[string][]string {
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
