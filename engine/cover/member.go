package cover

import (
	"cmp"
	"fmt"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// otherEffects describes the first effect of the fresh plan that was not approved, or returns "". It also accepts the
// effects of pending, the approved plans that apply first.
func otherEffects(then, now memberPlan, pending []memberPlan) string {
	if reason := cmp.Or(otherInputs(then, now, pending), otherUnshownInput(append([]memberPlan{then}, pending...), now)); reason != "" {
		return reason
	}
	reason := otherShownEffects(then, now, pending)
	if reason != "" && now.unhidden != nil && otherShownEffects(then, now.beforeHiding(), pending) == "" {
		return ""
	}
	return reason // never the unhidden plan's reason, which could quote a secret
}

func otherShownEffects(then, now memberPlan, pending []memberPlan) string {
	if sameDigest(then, now) {
		// A digest rounds large numbers.
		if exact, reason := exactlyEqual(then.Inexact, now.Inexact); exact || reason != "" {
			return cmp.Or(reason, uncoveredAction([]memberPlan{then}, now)) // no digest has an action's arguments
		}
	}
	if then.Member.Status != changeset.Planned {
		return "it failed to plan when it was approved"
	}
	if reason := newHole(then.Member, now.Member); reason != "" {
		return reason
	}
	approved := []memberPlan{then.filledFor(now)}
	for _, p := range pending {
		approved = append(approved, p.filledFor(now))
	}
	now = now.withTemplates(nil)
	return cmp.Or(uncoveredEntry(approved, now), uncoveredOutput(approved, now), uncoveredAction(approved, now))
}

func sameDigest(then, now memberPlan) bool {
	a := then.Member.PlanDigest
	b := now.Member.PlanDigest
	return a != nil && b != nil && digest.Same(*a, *b)
}

// notComparable returns why two plans of a member cannot be compared, or "": one failed, was made with mock values, or
// waits for an upstream output.
func notComparable(then, now changeset.Member) string {
	switch {
	case now.Status != changeset.Planned:
		return "it failed to plan"
	case now.PlanDigest == nil || now.PlanDigest.IsZero():
		return "it has no plan digest"
	case now.Provisional:
		return "it is planned on provisional values"
	case then.Provisional:
		return "it was approved on provisional values"
	case then.Planner != now.Planner || then.Lexicon != now.Lexicon || then.Scope != now.Scope:
		return fmt.Sprintf("it is planned by %s now, and was approved as planned by %s", plannedBy(now), plannedBy(then))
	}
	for _, h := range then.Holes {
		if h.Type == changeset.InputHole {
			return fmt.Sprintf("`%s` was not known when it was approved", h.Address)
		}
	}
	for _, h := range now.Holes {
		if h.Type == changeset.InputHole {
			return fmt.Sprintf("`%s` is not known yet", h.Address)
		}
	}
	return ""
}

func plannedBy(m changeset.Member) string {
	if m.Scope == "" {
		return m.Planner
	}
	return fmt.Sprintf("%s into %s", m.Planner, m.Scope)
}

// exactlyEqual compares the numbers that a digest rounds. exact reports that there are none, or that all are visible
// and equal. reason is set if they differ.
func exactlyEqual(then, now []changeset.Inexact) (exact bool, reason string) {
	exact = true
	index := make(map[changeset.Inexact]bool, len(then))
	for _, x := range then {
		index[x] = true
		exact = exact && !x.Sensitive
	}
	for _, x := range now { // each fresh number must be among the approved ones
		if !index[x] {
			return false, fmt.Sprintf("`%s` of `%s` differs from the approved number by less than the digest's precision", x.Path, x.Address)
		}
	}
	if len(then) != len(now) {
		return false, "a number too large for the digest is not the one approved"
	}
	return exact, ""
}

func newHole(then, now changeset.Member) string {
	known := make(map[string]bool, len(then.Holes))
	for _, h := range then.Holes {
		known[h.Address] = true
	}
	for _, h := range now.Holes {
		if !known[h.Address] {
			return fmt.Sprintf("the plan says nothing about `%s`, and the approved one did: %s", h.Address, h.Reason)
		}
	}
	return ""
}
