package run

import "slices"

// A group is planned and applied as one. Its members are in one wave and start together, but each has its own outcome.

// group returns the members of m's group in order, including m. It returns only m if m is in no group.
func (s *State) group(m *MemberState) []*MemberState {
	if m.Group == "" {
		return []*MemberState{m}
	}
	var out []*MemberState
	for _, name := range s.Order {
		if other := s.Members[name]; other.Group == m.Group {
			out = append(out, other)
		}
	}
	return out
}

// Group returns the names of the members that start together with a member, including that member.
func (s *State) Group(member string) []string {
	var out []string
	for _, m := range s.group(s.Members[member]) {
		out = append(out, m.Member)
	}
	return out
}

// ready reports whether everything that m and its group wait for has applied or had no changes. Dependencies within the
// group do not count.
func (s *State) ready(m *MemberState) bool {
	return !slices.ContainsFunc(s.group(m), func(mate *MemberState) bool {
		return slices.ContainsFunc(s.before(mate), func(b *MemberState) bool {
			return !b.Status.ended() && (m.Group == "" || b.Group != m.Group)
		})
	})
}

// broken returns a member of m's group that is held or blocked, or nil. The group's plan then cannot be applied, and its
// other members are planned again.
func (s *State) broken(m *MemberState) *MemberState {
	if m.Group == "" {
		return nil
	}
	for _, mate := range s.group(m) {
		if mate.Status == Held || mate.Status == Blocked {
			return mate
		}
	}
	return nil
}

// sameGroup reports whether two components, given by their units, are in one group and so start together.
func sameGroup(a, b []Unit) bool {
	return len(a) == 1 && len(b) == 1 && a[0].Group != "" && a[0].Group == b[0].Group
}

// dependenciesFirst orders the components of a wave so that one which depends on
// another of its group comes after it.
func dependenciesFirst(components []string, dependsOn map[string][]string) []string {
	waiting := make(map[string]bool, len(components)) // not placed yet
	for _, component := range components {
		waiting[component] = true
	}
	var out []string
	var place func(component string)
	place = func(component string) {
		if !waiting[component] {
			return
		}
		waiting[component] = false
		for _, dependency := range dependsOn[component] {
			place(dependency)
		}
		out = append(out, component)
	}
	for _, component := range components {
		place(component)
	}
	return out
}
