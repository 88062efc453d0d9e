//go:build soak

package histories

import (
	"fmt"
	"os"
	"testing"
)

func TestRandomHistories(t *testing.T) {
	t.Parallel()
	s := newSuite(t)
	t.Cleanup(func() { t.Log(&s.tally) })
	only := os.Getenv("HISTORIES_APPLY_BY")
	if only != "" && only != "root" && only != "environment" {
		t.Fatalf("HISTORIES_APPLY_BY is %q, want root or environment", only)
	}
	for seed, left := setting("RAPID_SEED", 1), setting("HISTORIES", 200); left > 0; seed++ {
		if only != "" && appliesByRoot(seed) != (only == "root") || os.Getenv("HISTORIES_STORIES") != "" && !hasStories(seed) {
			continue
		}
		left--
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s.try(t, seed)
		})
	}
}
