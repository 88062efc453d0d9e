package scoping

import "slices"

// SameStateAs returns the other enabled roots whose files give the same state location, sorted.
func (s *Scope) SameStateAs(root string) (twins []string) {
	own := s.Roots[root]
	if own == nil || own.State.InCheckout() {
		return nil
	}
	for other, scan := range s.Roots {
		if other == root || scan.State != own.State || s.Claims[other] == "" || s.Components[s.Claims[other]].Disabled {
			continue
		}
		if own.State.Resolved() || s.StateOf(other) == s.StateOf(root) {
			twins = append(twins, other)
		}
	}
	slices.Sort(twins)
	return twins
}

// AffectsStateLocation reports whether a change to a file can change which state a root uses.
func (s *Scope) AffectsStateLocation(file string) bool {
	for _, root := range s.Roots {
		if root.PlacesState(file) {
			return true
		}
	}
	return s.IsDeclaration(file)
}
