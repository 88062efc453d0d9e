package cover

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/plans/terraform/standin"
)

// WithInputs returns a copy of a fresh plan with the hashes of the upstream outputs that each member has read, by
// component.output. They are compared with the values that the approved plans were made with, and are never stored.
func (s Side) WithInputs(byMember map[string]map[string]string) Side {
	s.inputs = byMember
	return s
}

func (p memberPlan) overlay() map[string]string {
	if p.evidence == nil {
		return nil
	}
	return p.evidence.Overlay
}

// input returns the hash of an upstream output, or "" if the plan does not read it or has not stored it.
func (p memberPlan) input(name string) string {
	if hash := p.overlay()[name]; hash != "" {
		return hash
	}
	return p.inputs[name]
}

// madeWith reports whether a plan was made with the planned value that an upstream output has in a later plan, or with
// stand-ins for it.
func (p memberPlan) madeWith(name string, now memberPlan) bool {
	hash := p.overlay()[name]
	return hash != "" && (hash == now.input(name) || p.bind(standin.Bindings{}, name, now))
}

// otherInputs names an upstream output whose current value differs from the planned value that the approved plans were
// made with, or returns "". Equal changes prove nothing in that case, because the value may feed a provider or a
// provisioner.
func otherInputs(then, now memberPlan, pending []memberPlan) string {
	approved := append([]memberPlan{then}, pending...)
	bound := map[string]bool{}
	for _, p := range approved {
		for name := range p.overlay() {
			bound[name] = true
		}
	}
	for name := range now.overlay() {
		if !bound[name] {
			bound[name] = false
		}
	}
	for _, name := range slices.Sorted(maps.Keys(bound)) {
		switch {
		case now.input(name) == "", slices.ContainsFunc(approved, func(p memberPlan) bool { return p.madeWith(name, now) }):
		case then.preview().Reads[name] != nil:
			return fmt.Sprintf("`%s` does not have the value that was previewed and that its approved apply produced", name)
		case bound[name]:
			return fmt.Sprintf("`%s` has another value than the approved plan was made with", name)
		default:
			return fmt.Sprintf("`%s` changes, and the approved plan was made with its old value", name)
		}
	}
	return ""
}

// showingInputs returns the valid approvals, beyond those in used, that were planned with the current value of an upstream
// output that no plan in used had. They are needed because a later pull request is planned on the applied state, and so
// does not show what an unapplied output changes.
func showingInputs(approved, used []*Merge, now memberPlan) (more []*Merge) {
	member := now.Member.Member
	for _, m := range approved {
		for name := range m.plan(member).overlay() {
			has := func(other *Merge) bool { return other.plan(member).madeWith(name, now) }
			if has(m) && m.objection(member).Status == "" && !slices.ContainsFunc(slices.Concat(used, more), has) {
				more = append(more, m)
			}
		}
	}
	return more
}

// fillsHoleOf reports whether this plan has upstream values that were still unknown in the earlier plan.
func (p memberPlan) fillsHoleOf(earlier memberPlan) bool {
	return len(p.overlay()) > 0 && earlier.Member.ReadsUnknown()
}
