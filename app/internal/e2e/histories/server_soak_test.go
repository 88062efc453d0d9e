//go:build soak

package histories

import (
	"fmt"
	"testing"
)

func TestRandomServerHistories(t *testing.T) {
	t.Parallel()
	s := newServerSuite(t)
	for i := range setting("HISTORIES_SERVER", setting("HISTORIES", 200)) {
		seed := setting("RAPID_SEED", 1) + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s.try(t, generateServerHistory(seed), int(setting("HISTORIES_SHRINK", 20)))
		})
	}
}
