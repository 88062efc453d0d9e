package runview

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/lists"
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
