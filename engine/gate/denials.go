package gate

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

func (n Need) objection() terraform.Objection {
	return terraform.Objection{Rule: n.Rule, Message: n.Message, Change: !n.Denied}
}

// Lapsed reports whether the need is for a policy denial that the fresh plan no longer has.
func (n Need) Lapsed(fresh cover.Side) bool {
	same := func(o terraform.Objection) bool { return o.Rule == n.Rule && o.Message == n.Message }
	return n.objection().ByPolicy() && !slices.ContainsFunc(fresh.Objections(n.Member), same)
}

// ForMerge describes the unmet needs of a pull request's gate: missing owners by member, and unwaived policy denials by
// finding ID. See [cover.Merge.Lacks] and [cover.Merge.Unwaived].
func (v Verdict) ForMerge() (lacks, unwaived map[string]string) {
	lacks = map[string]string{}
	unwaived = map[string]string{}
	for _, n := range v.unmet {
		if o := n.objection(); o.ByPolicy() {
			unwaived[o.ID(n.Member)] = n.lackedByPull()
		} else if lacks[n.Member] == "" {
			lacks[n.Member] = n.lackedByPull()
		}
	}
	return lacks, unwaived
}

// lackedByPull says why a pull request's approval does not count. It suggests no action, because the gate after the
// merge may already have that waiver or owner.
func (n Need) lackedByPull() string {
	switch {
	case n.Denied:
		return fmt.Sprintf("the approval of its pull request does not count, because that has no valid waiver of policy %s: %s", n.Rule, n.Message)
	case n.Finding != "", n.Rule == project.LostRulesName:
		return n.String()
	}
	return fmt.Sprintf("its pull request lacks the approval of %s, by rule %s", n.who(), n.Rule)
}

// LacksWaiverFor reports whether the approved plan has a policy denial that nobody has waived, and that still
// applies to the fresh plan.
func (v Verdict) LacksWaiverFor(fresh cover.Side) bool {
	return slices.ContainsFunc(v.unmet, func(n Need) bool { return n.Denied && !n.Lapsed(fresh) })
}
