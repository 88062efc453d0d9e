package applying

import (
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
)

// isHole reports whether a member reads an output that has no value yet. Such a member is
// held, and planned again once its upstream is applied.
func (a *Apply) isHole(member string) bool { return a.Set.Members[member].IsHole() }

// withoutHoles also leaves out a reader that was a hole when it was approved. It gets the round that its approver was told of.
func withoutHoles(a *Apply, r cover.Report) cover.Report {
	wasHole := map[string]bool{}
	for _, v := range r.Members {
		wasHole[v.Member] = v.Code == cover.CodeIncomplete && planning.IsOverlaid(a.Set.Members[v.Member])
	}
	return r.WithoutHoles(func(member string) bool { return a.isHole(member) || wasHole[member] })
}

// gatePlan returns a set as a gate compares it. Only the set's own holes are exempt: a hole of
// the main pass has a real plan in its round.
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

// uncoverReshaped removes the coverage of members whose real plan does not match their preview.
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
