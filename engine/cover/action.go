package cover

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// uncoveredAction finds the first Terraform action that no approved plan showed, and says how it differs from the first
// approved plan. It returns "" if there is none.
func uncoveredAction(approved []memberPlan, fresh memberPlan) string {
	for _, effect := range fresh.SideEffects {
		if !slices.ContainsFunc(approved, func(p memberPlan) bool { return otherAction(p, fresh, effect) == "" }) {
			return otherAction(approved[0], fresh, effect)
		}
	}
	return ""
}

func otherAction(then, now memberPlan, effect changeset.SideEffect) string {
	if !slices.ContainsFunc(then.SideEffects, func(s changeset.SideEffect) bool {
		sameAction := s.Address == effect.Address && s.Type == effect.Type
		return sameAction && s.Trigger == effect.Trigger && s.Event == effect.Event
	}) {
		return fmt.Sprintf("the action `%s` was not in the approved plan", effect.Address)
	}
	approved, recorded := then.arguments(effect)
	fresh, _ := now.arguments(effect)
	if !recorded && len(fresh.values) > 0 {
		if sameDigest(then, now) {
			return ""
		}
		return fmt.Sprintf("it is not known which arguments of `%s` were shown%s", effect.Address, lacksEvidence)
	}
	for _, path := range slices.Concat(fresh.paths(), approved.paths()) {
		shown := approved.attribute(path)
		planned := fresh.attribute(path)
		planned.path = path
		if reason := uncoveredAttribute(shown, planned, false); reason != "" {
			return fmt.Sprintf("the action `%s`: %s", effect.Address, reason)
		}
	}
	return ""
}

// arguments returns an action's arguments in the form of a change, so that they can be compared like attributes.
func (p memberPlan) arguments(effect changeset.SideEffect) (_ change, recorded bool) {
	for _, a := range cmp.Or(p.evidence, &terraform.Evidence{}).Actions {
		if a.Address == effect.Address && a.Trigger == effect.Trigger && a.Event == effect.Event {
			return change{values: a.Values, hashed: p.hashes()[address{resource: a.Address}]}, true
		}
	}
	return change{}, false
}
