package gate

import (
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

func (n Need) objection() terraform.Objection {
	return terraform.Objection{Rule: n.Rule, Message: n.Message, Change: !n.Denied}
}

// Lapsed reports whether a need is a policy's denial that a fresh plan does not have.
func (n Need) Lapsed(fresh cover.Side) bool {
	same := func(o terraform.Objection) bool { return o.Rule == n.Rule && o.Message == n.Message }
	return n.objection().ByPolicy() && !slices.ContainsFunc(fresh.Objections(n.Member), same)
}

// ForMerge splits what the gate of a pull request lacks into [cover.Merge.Lacks] and [cover.Merge.Unwaived].
func (v Verdict) ForMerge() (lacks, unwaived map[string]string) {
	lacks = map[string]string{}
	unwaived = map[string]string{}
	for _, n := range v.unmet {
		if o := n.objection(); o.ByPolicy() {
			unwaived[o.ID(n.Member)] = n.String()
		} else if lacks[n.Member] == "" {
			lacks[n.Member] = n.String()
		}
	}
	return lacks, unwaived
}

// LacksWaiverFor reports whether the gate lacks the waiver of a denial that a fresh plan has too.
func (v Verdict) LacksWaiverFor(fresh cover.Side) bool {
	return slices.ContainsFunc(v.unmet, func(n Need) bool { return n.Denied && !n.Lapsed(fresh) })
}
