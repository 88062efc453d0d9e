//go:build soak

package cli

import (
	"testing"
)

func TestServeAppliesOldFastForwards(t *testing.T) {
	t.Parallel()
	w, first, second := fastForwards(t)
	w.check(first, "success")
	w.poll(Done, "--apply-on-merge")
	w.has("a", "a2")
	w.has("b", "b")
	w.check(second, "success")
	w.poll(Done, "--apply-on-merge")
	w.has("b", "b2")
}
