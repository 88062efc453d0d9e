package applying

import (
	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
)

// markVarying adds to the plans that wait at gates the values that have differed in each plan so far, such as those of
// an external data source. A single plan cannot show that.
func (rn *runner) markVarying() {
	a := rn.apply
	if rn.snap == nil || rn.session == nil {
		return
	}
	for _, g := range ClosedGates(a) {
		earlier := rn.approvedBefore(g)
		fresh := g.Plan.Side()
		for name, m := range g.Plan.Members {
			if patterns := cover.Varying(earlier, fresh, name); len(patterns) > 0 {
				rn.session.AddVarying(name, m, patterns...)
				a.Report.Details = a.Set.Details()
			}
		}
	}
}

// approvedBefore returns the plans that were approved on pull requests and at a gate, whether or not that still counts.
// It leaves out what it cannot read, because the result is only advice.
func (rn *runner) approvedBefore(g GatedPlan) (plans []cover.Side) {
	for _, m := range rn.approved {
		plans = append(plans, m.Side)
	}
	lines, _ := guards.GateLines(rn.snap, rn.apply.Prefix, g.Op)
	for _, line := range lines {
		if line.IsResolution() && line.Environment == rn.apply.Policy.Env.Name {
			side, _ := guards.SideUnder(project.ApprovalRule{}, rn.snap, rn.apply.Prefix, line)
			plans = append(plans, side)
		}
	}
	return plans
}
