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

// ClaimsOf returns the resources that other steps declare and a step must therefore not delete, as member names by ID.
//
// Environments often use equal names in separate accounts, and a plan has the credentials of only one. So a step of
// another environment counts only if its files name the destination, or if it has just begun to declare the resource.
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
