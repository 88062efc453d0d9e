//go:build soak

package stages_test

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func TestAFreezeStopsAWholeCommit(t *testing.T) {
	t.Parallel()
	e := newEstate(t, "b", "c")
	e.mergeApproved(1, rootB, "1", "2")
	e.mergeApproved(2, rootC, "1", "2")
	e.freeze("c")
	e.ends(3, "11111")
	e.editHolds(func(h *record.Holds) { h.Release(nil, record.Frozen) })
	e.due(true)
	e.planner.before = func(string) error { e.freeze(); return nil }
	e.contains(e.ends(3, "11121").Report.Message, "was frozen")
}

func TestAChangeThatTheEarlierEnvironmentNeverApplied(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		mode, from, to, dev string
		asks                bool
	}{
		"reverted":         {"root", "x = 2", "x = 1", "111", true},
		"edited":           {"environment", "x = 2", "x = 3", "311", true},
		"another resource": {"root", "z = 1", "z = 2", "212", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEstate(t, "b", "c")
			e.declare(`{"name": "prod", "applyOnMerge": true, "components": ["b", "c"], "after": "dev", "applyBy": "`+tt.mode+`"}`,
				`{"name": "dev", "gate": "dev", "applyOnMerge": true, "components": ["app"]}`)
			e.mergeDocs(1)
			e.applyIn("dev", report.Nothing)
			e.applyIn("prod", report.Nothing)
			e.edit(2, estateTF, "x = 1", "x = 2")
			e.mergeApproved(2, rootC, "1", "2")
			e.ends(3, "11111")
			if e.mergeUnapproved(3, estateTF, tt.from, tt.to); tt.dev == "111" {
				e.applyIn("dev", report.Nothing)
			} else {
				e.check(e.approveAs("alice", e.applyIn("dev", report.Refused)))
				e.applyIn("dev", report.Applied)
			}
			if tt.asks {
				a := e.ends(3, tt.dev+"11")
				e.contains(a.Report.Message, "it has the changes of #2, but #3 ")
				e.due(false)
				_, err := e.tryApprove(a.Op, a.Report.Digest, approving.HandApproval{})
				e.check(err)
			}
			e.ends(0, tt.dev+"12")
		})
	}
}
