//go:build soak

package histories

import (
	"fmt"
	"testing"
)

func TestRandomServerHistories(t *testing.T) {
	t.Parallel()
	s := newServerSuite(t)
	t.Cleanup(func() { t.Log(&s.tally) })
	onlyPools := setting("HISTORIES_POOLS", 0) == 1
	left := setting("HISTORIES_SERVER", setting("HISTORIES", 200))
	for seed := setting("RAPID_SEED", 1); left > 0; seed++ {
		h := generateServerHistory(seed)
		if onlyPools && !h.crossesPools() {
			continue
		}
		if onlyPools || seed%10 == 0 {
			h.traits = append(h.traits, withPools)
		}
		left--
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s.try(t, h, int(setting("HISTORIES_SHRINK", 20)))
		})
	}
}
