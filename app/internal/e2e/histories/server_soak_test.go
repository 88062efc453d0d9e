//go:build soak

package histories

import (
	"fmt"
	"testing"
)

func TestRandomServerHistories(t *testing.T) {
	t.Parallel()
	playServerSeeds(t, generateServerHistory, setting("HISTORIES_SERVER", setting("HISTORIES", 200)))
}

func TestRandomCentralHistories(t *testing.T) {
	t.Parallel()
	playServerSeeds(t, generateCentralHistory, setting("HISTORIES_CENTRAL", (setting("HISTORIES", 200)+4)/5))
}

func playServerSeeds(t *testing.T, generate func(seed uint64) serverHistory, left uint64) {
	t.Helper()
	s := newServerSuite(t)
	t.Cleanup(func() { t.Log(&s.tally) })
	onlyPools := setting("HISTORIES_POOLS", 0) == 1
	for seed := setting("RAPID_SEED", 1); left > 0; seed++ {
		h := generate(seed)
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
