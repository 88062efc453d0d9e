//go:build soak

package stages_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

// After each guard has stopped it, a run resumes where it was.
func TestARunResumesWhenItsGuardsOpen(t *testing.T) {
	t.Parallel()
	for path, prepare := range guardedPaths {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			e, manual := newEstate(t, "b", "c"), strings.HasPrefix(path, "fan-out")
			r := &guardedRun{estate: e, run: prepare(e)}

			if waits := r.stops("a revocation at the run's gate", func() { r.revokeAt(r.ofRun) }); waits == nil && manual {
				t.Error("the fan-out names no gate to approve") // only an apply may name none: it plans again first
			}
			if r.stops("a revocation at the component's gate", func() { r.revokeAt(r.ofComponent) }) == nil {
				t.Error("the run does not wait at the component's gate")
			}
			r.stops("a freeze", func() { e.freeze("c") })
			e.editHolds(func(h *record.Holds) { h.Release(nil, record.Frozen) })
			if tag := "refs/tags/ci/revoked/" + e.tip; !manual { // a fan-out deploys any commit
				r.stops("the commit's revocation", func() { e.git("update-ref", tag, e.tip) })
				e.git("update-ref", "-d", tag)
			}
			if succeeded, _ := r.interrupt(func() {}); !succeeded || e.planner.state["c"] != "2" {
				t.Errorf("with every guard open, c is at %s and the run succeeded: %v", e.planner.state["c"], succeeded)
			}
		})
	}
}
