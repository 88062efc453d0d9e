//go:build soak

package histories

import (
	"fmt"
	"testing"
)

func TestRandomHistories(t *testing.T) {
	t.Parallel()
	s := newSuite(t)
	for i := range setting("HISTORIES", 200) {
		seed := setting("RAPID_SEED", 1) + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s.try(t, seed)
		})
	}
}
