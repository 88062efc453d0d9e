//go:build soak

package simulation

import (
	"os"
	"strconv"
	"testing"
)

func TestManyHistories(t *testing.T) {
	t.Parallel()
	const parts, each = 4, 25_000
	seed, _ := strconv.ParseUint(os.Getenv("RAPID_SEED"), 10, 32) // 0 if it is not set
	for i := range uint64(parts) {
		t.Run(strconv.FormatUint(i, 10), func(t *testing.T) {
			t.Parallel()
			playAll(t, (seed*parts+i)*each, each)
		})
	}
}
