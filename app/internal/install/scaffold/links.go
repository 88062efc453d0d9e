package scaffold

import (
	"slices"
)

// link finds the roots whose state or outputs each root reads, and sets dependsOn for the new ones. Terragrunt's
// dependencies are not copied, because its files stay the place to edit them.
func (s *scanner) link() {
	byState, byDir := map[string][]*Root{}, map[string][]*Root{}
	for _, r := range s.result.Roots {
		if state := r.outline.State; state.Resolved() {
			byState[state.Key()] = append(byState[state.Key()], r)
		}
		byDir[r.Dir] = append(byDir[r.Dir], r)
	}
	after := s.importedOrder()
	for _, r := range s.result.Roots {
		for _, other := range s.statesRead(r, byState) {
			r.Follows = append(r.Follows, other.Name)
			if other.Env == r.Env {
				after[r] = append(after[r], other)
			} else if !r.Declared {
				s.result.warn("across-environments", "These roots read the state of another environment, and environments apply independently. Merge a change to such outputs first.", r.Name)
			}
		}
		if r.Terragrunt {
			for _, d := range r.outline.Unit.Dependencies {
				for _, other := range byDir[d.Dir] {
					r.Follows = append(r.Follows, other.Name)
				}
			}
		}
		r.Follows = sortedSet(r.Follows)
	}
	s.setDependsOn(after)
}

func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}

// statesRead matches a root's terraform_remote_state blocks the way a plan does.
func (s *scanner) statesRead(r *Root, byState map[string][]*Root) (owners []*Root) {
	for _, state := range r.outline.RemoteStates {
		for _, location := range state.Locations {
			if !location.Resolved() && !r.Declared {
				s.result.warnAboutEntry("remote-state", `chant cannot tell which state these blocks read. If a root here owns it, add that root to the reader's "dependsOn" in FILE.`, r.Name+": "+state.Address)
				break
			}
			matches := slices.DeleteFunc(slices.Clone(byState[location.Key()]), func(other *Root) bool { return other == r || !location.MayBe(other.outline.State) })
			if near := slices.DeleteFunc(slices.Clone(matches), func(other *Root) bool { return other.Env != r.Env }); len(near) > 0 {
				matches = near
			}
			owners = append(owners, matches...)
		}
	}
	return owners
}

// setDependsOn leaves out each dependency that would close a cycle.
func (s *scanner) setDependsOn(after map[*Root][]*Root) {
	seen, open := map[*Root]bool{}, map[*Root]bool{}
	var visit func(r *Root)
	visit = func(r *Root) {
		if seen[r] || r.Declared {
			return
		}
		seen[r], open[r] = true, true
		for _, other := range after[r] {
			if open[other] {
				s.result.warn("cycle", "These dependencies would form a cycle and are left out.", r.Name+" on "+other.Name)
			} else if visit(other); s.existing.component(other) != "" {
				r.DependsOn = append(r.DependsOn, s.existing.component(other))
			}
		}
		r.DependsOn, open[r] = sortedSet(r.DependsOn), false
	}
	for _, r := range s.result.Roots {
		visit(r)
	}
}
