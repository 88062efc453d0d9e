package applying

import (
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
)

// isHole reports whether a root could not be planned, because it reads an output that has no value yet. It is planned
// again once its upstream root has applied.
func (a *Apply) isHole(member string) bool { return a.Set.Members[member].IsHole() }

// withoutHoles leaves out the roots that cannot be planned until an upstream output exists. That includes one that
// could not be planned when it was approved, because its approver was told that it would need another approval.
func withoutHoles(a *Apply, r cover.Report) cover.Report {
	wasHole := map[string]bool{}
	for _, v := range r.Members {
		wasHole[v.Member] = v.Code == cover.CodeIncomplete && planning.IsOverlaid(a.Set.Members[v.Member])
	}
	return r.WithoutHoles(func(member string) bool { return a.isHole(member) || wasHole[member] })
}

// gatePlan converts a set to the form that a gate compares with approvals. It exempts from the comparison only the
// roots that have no plan in this set, and not those that had none in the apply's first plan.
func gatePlan(set *planning.PlanSet) *gate.Plan {
	p := &gate.Plan{Side: set.Side(), Nothing: set.Nothing(), Holes: map[string][]string{}}
	for name, m := range set.Members {
		for _, read := range m.Unknown {
			if m.IsHole() {
				p.Holes[name] = append(p.Holes[name], read.String())
			}
		}
	}
	return p
}

// uncoverReshaped withdraws the approval of each root whose real plan differs from the preview that was approved.
func uncoverReshaped(a *Apply, r cover.Report, set *planning.PlanSet) cover.Report {
	for i, v := range r.Members {
		if v.Status != cover.Covered || !a.Set.Members[v.Member].Previewed {
			continue
		}
		preview, _ := cover.ShapeIn(a.Set.Document, v.Member)
		plan, _ := cover.ShapeIn(set.Document, v.Member)
		if matches, reason := preview.Covers(plan.Part); !matches {
			r.Members[i] = cover.Verdict{Member: v.Member, Status: cover.Uncovered, Reason: reason}
		}
	}
	return r
}
