//go:build soak

package soundness_test

import (
	"fmt"
	"testing"
)

// Every fault alone, so that none hides behind another one.
func TestEachFaultAlone(t *testing.T) {
	t.Parallel()
	for _, f := range faults {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, project{roots: []root{{name: "app", tf: plain("one")}}}, settings{})
			w.start()
			w.ended(w.crashes([]fault{f}), "two")
		})
	}
}

// Whatever is killed or lost, and whenever, the loop ends as it ends without.
func TestAKilledServerEndsWhereOneThatLivedEnds(t *testing.T) {
	t.Parallel()
	for lane := range lanes {
		t.Run(fmt.Sprintf("loop %d", lane+1), func(t *testing.T) {
			t.Parallel()
			var struck []fault
			for i := lane; i < len(faults); i += lanes {
				struck = append(struck, faults[i])
			}
			w := newWorld(t, project{roots: []root{{name: "app", tf: plain("one")}}}, settings{})
			w.start()
			w.ended(w.crashes(struck), "two")
		})
	}
}
