//go:build soak

package stages_test

import (
	"testing"

	"github.com/chant-bot/chant/engine/cover"
)

func TestAGreenGateReplacesARevokedApprovalOfTheFirstWave(t *testing.T) {
	t.Parallel()
	// Each merges #1 and #2, and returns the op whose approval covers the first wave.
	for name, merge := range map[string]func(e *estate) string{
		"a merge's": func(e *estate) string {
			e.check(e.approvePull("alice", 1))
			e.merge(1)
			e.merge(2)
			return "pr-1"
		},
		"the gate's": func(e *estate) string {
			e.merge(1)
			e.merge(2)
			a := e.apply("111")
			e.open(a)
			return a.Op
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEstate(t, "b")
			e.edit(9, "chant.workspace.json", `"applyOnMerge": true`, `"applyOnMerge": true, "waveGate": "release"`)
			e.edit(9, "app.component.json", `"dependsOn":[]`, `"dependsOn":["b"]`)
			e.merge(9)
			e.apply("111")
			e.edit(1, "roots/b/main.tf", "1", "2")
			e.approved(2, "x = 1", "x = 2")
			op := merge(e)
			e.planner.before = func(string) error { e.revoke(op); return nil }
			e.earlier = e.apply("111")
			e.contains(e.planner.state["b"], "2")
			e.planner.before = nil
			e.earlier = e.waits("111", cover.CodeInvalid)
			e.contains(e.earlier.Report.Message, "is no longer valid")
			e.open(e.earlier)
			e.apply("211")
		})
	}
}
