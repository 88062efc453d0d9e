//go:build e2e || soak

package histories

import "testing"

// Each of these seeds found the named fault, most of them in commit ec6d493 or 7da1af66.
func TestHistoriesThatFoundFaults(t *testing.T) {
	t.Parallel()
	playSeeds(t, map[string]uint64{
		"late push":                          10,
		"own change in another pull request": 130,
	})
}

func playSeeds(t *testing.T, seeds map[string]uint64) {
	t.Helper()
	s := newSuite(t)
	for name, seed := range seeds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s.try(t, seed)
		})
	}
}
