package kinds

import (
	"cmp"
	"slices"
)

// OtherStep is what another step declares now, and what it declared at the planned step's last apply.
type OtherStep struct {
	Member      string
	SameEnv     bool
	Now, Before []Resource
}

// ClaimsOf returns the resources that a step must not delete, as members by ID.
//
// Environments often have equal names in separate accounts, and a plan has the credentials of only one. So
// a step of another environment claims a resource only if its files name the destination, or if it has just gained it.
func ClaimsOf(others []OtherStep) map[string]string {
	claims := map[string]string{}
	for _, other := range others {
		claimed := other.Now
		if !other.SameEnv {
			unrelated := slices.DeleteFunc(slices.Clone(other.Before), func(r Resource) bool { return r.Exact })
			claimed = ResourcesWithout(other.Now, unrelated)
		}
		for _, r := range claimed {
			claims[r.ID] = cmp.Or(claims[r.ID], other.Member)
		}
	}
	return claims
}
