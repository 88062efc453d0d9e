package cover

import "slices"

// Sum is like Decide, for roots that apply separately, where all approvals since a root's last apply count together. Any
// one of them can cover a change, unless a newer plan was made on top of it and so replaces it.
func Sum(approved []Merge, fresh Side, nothing map[string]bool) Report {
	report := Decide(approved, fresh, nothing)
	plans, unreadable := byMember(approved)
	for i, v := range report.Members {
		if v.Code != CodeOtherEffects || unreadable != nil {
			continue
		}
		if sum, also := addUp(plans[v.Member], fresh.plan(v.Member)); sum.Status != "" {
			sum.Member = v.Member
			report.Members[i] = sum
			if report.Also == nil {
				report.Also = map[string][]*Merge{}
			}
			report.Also[v.Member] = also
		}
	}
	return report
}

// addUp judges a member by its newest approved plan with changes, together with the older plans whose changes no newer
// plan shows. The verdict is zero if there are no such older plans.
func addUp(approved []*Merge, now memberPlan) (v Verdict, older []*Merge) {
	member := now.Member.Member
	newest := slices.IndexFunc(approved, func(m *Merge) bool { return !m.AtGate && !m.plan(member).idle() })
	if newest < 0 {
		return v, nil
	}
	shown := approved[newest].OnTopOf
	for _, m := range approved[newest+1:] {
		if m.plan(member).idle() || slices.Contains(shown, m.Commit) {
			continue
		}
		if m.AtGate && m.objection(member).Status != "" {
			continue
		}
		if v := m.objection(member); v.Status != "" {
			return v, nil
		}
		older = append(older, m)
		shown = slices.Concat(shown, m.OnTopOf)
	}
	older = append(older, showingInputs(approved, append(slices.Clone(older), approved[newest]), now)...)
	if len(older) == 0 {
		return v, nil
	}
	with := *approved[newest]
	with.older = older
	if v = decideMember(slices.Concat(approved[:newest], []*Merge{&with}), nil, now); v.Status != Covered {
		return v, nil
	}
	return v, older
}

// effects describes the first effect of the fresh plan that neither m's plan, the older plans that add up with it, nor the
// pending plans showed. It returns "" if there is none.
func (m *Merge) effects(then, now memberPlan, pending ...memberPlan) string {
	var older []memberPlan
	for _, other := range m.older {
		older = append(older, other.plan(now.Member.Member))
		if reason := notComparable(older[len(older)-1].Member, now.Member); reason != "" {
			return reason
		}
	}
	if otherEffects(then, now, slices.Concat(older, pending)) == "" {
		return ""
	}
	then.applied = m.appliedPlans(now.Member.Member)
	for i, other := range m.older {
		older[i].applied = other.appliedPlans(now.Member.Member)
	}
	return otherEffects(then, now, slices.Concat(older, pending))
}
