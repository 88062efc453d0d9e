package history

import (
	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// sideOf returns the plan that an approval was given for. If the ledger lacks the plan of a hotfix, it uses the caller's
// fresh plan, provided that its digest and sources are the same.
func (r planReader) sideOf(approval gate.Record) (cover.Side, error) {
	stored, err := guards.SideUnder(r.Policy.Rule(approval.Op, approval.Gate), r.snap, r.prefix, approval)
	complete := stored.Doc != nil && stored.Sources != nil
	if err != nil || complete {
		return stored, err
	}
	if r.Unstored == nil || !project.IsHotfixGate(approval.Gate) {
		return stored, nil
	}
	fresh := r.Unstored(approval.PlanDigest)
	if fresh == nil || fresh.Hash() != approval.Sources {
		return stored, nil
	}
	side := fresh.Side
	if !r.Scope.ByRoot() { // in an apply as a whole, the audit accepts an unstored plan only at the main gate
		side.Doc = nil
	}
	return side, nil
}
