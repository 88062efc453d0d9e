//go:build e2e || soak

package stages_test

import (
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/report"
)

// In each history, #1 is merged without an approval while #2 makes the same edit.
func TestAPullRequestThatRepeatsAnUnapprovedEdit(t *testing.T) {
	t.Parallel()
	for name, play := range map[string]func(*estate){
		"its approval covers the edit": func(e *estate) {
			e.check(e.approvePull("alice", 2))
			e.merge(2)
			e.ends(0, "11121")
		},
		"and its other edits": func(e *estate) {
			e.mergeApproved(2, rootC, "1", "2")
			e.ends(0, "11122")
		},
		"but not a later edit": func(e *estate) {
			e.check(e.approvePull("alice", 2))
			e.merge(2)
			e.mergeUnapproved(3, rootB, "2", "3")
			e.ends(3, "11111")
		},
		"without an approval it changes nothing": func(e *estate) {
			if m := e.merge(2); m.Status != string(report.Nothing) {
				e.t.Errorf("recorded as %s", m.Status)
			}
			e.ends(3, "11111")
		},
	} {
		for _, applyBy := range []string{"root", "environment"} {
			if applyBy == "environment" && !testenv.Soak {
				continue
			}
			t.Run(name+" by "+applyBy, func(t *testing.T) {
				t.Parallel()
				e := newEstate(t, "b", "c")
				e.mergeUnapproved(99, workspaceFile, `"applyOnMerge": true`, `"applyOnMerge": true, "applyBy": "`+applyBy+`"`)
				e.apply("111")
				e.edit(2, rootB, "= 1", "= 2")
				e.mergeUnapproved(1, rootB, "1", "2")
				e.ends(3, "11111")
				play(e)
			})
		}
	}
}
