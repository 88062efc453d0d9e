package gate

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
)

// Plan is the plan that a gate's digest was computed from. A digest does not show everything,
// so an approval must also match the plan's sources.
type Plan struct {
	cover.Side

	// Nothing marks the members for which the planning tool reports nothing to apply.
	Nothing map[string]bool
	// Holes lists, by member, the upstream outputs that it reads and that have no value yet. Such a member is planned and
	// approved again during the apply.
	Holes map[string][]string
}

// Check compares the plan with an approval of its digest. The Reason is zero if the plan may apply.
func (p Plan) Check(approval Record) (cover.Report, Reason) {
	report := cover.UnderApproval(p.Side, approval.Sources, p.Nothing)
	isHole := func(member string) bool { return len(p.Holes[member]) > 0 }
	uncovered := report.WithoutHoles(isHole).Uncovered()
	if len(uncovered) == 0 {
		return report, Reason{}
	}
	if slices.ContainsFunc(uncovered, func(v cover.Verdict) bool { return !isHole(v.Member) }) {
		return report, otherSources(approval)
	}
	var reads []string
	for _, v := range uncovered {
		for _, output := range p.Holes[v.Member] {
			reads = append(reads, v.Member+" reads "+output)
		}
	}
	return report, reasonf(CodeUnknownInputs, "an upstream output has no value, and nothing in this plan gives it one: %s; correct the output's name, "+
		"give it a value other than null, or apply its component by changing its files or with chant run --components", strings.Join(reads, ", "))
}

func otherSources(approval Record) Reason {
	if approval.Sources == "" && approval.Head == "" {
		return reasonf(CodeNoSources, "the approval does not say for which sources it was given; an approver must approve the current plan")
	}
	return reasonf(CodeOtherSources, "the approval was given for other sources than this plan's; an approver must approve the current plan")
}
