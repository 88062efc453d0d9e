package usecase

import (
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

func TestAComponentGateNeedsItsOwnApprovalAfterTheMerge(t *testing.T) {
	t.Parallel()
	const step = `{"kind":"gate","gate":"go"}`
	for name, tt := range map[string]struct{ from, to, whileWaiting string }{
		"before the root": {`"steps":[`, `"steps":[` + step + ",", "1"},
		"after the root":  {`}]}]`, "}," + step + "]}]", "2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEstate(t)
			e.edit(1, "app.component.json", tt.from, tt.to)
			e.approved(1, "x = 1", "x = 2")
			if warnings := e.plan(1).Report.Warnings; len(warnings) != 1 {
				t.Errorf("want one warning about the gate, got %q", warnings)
			}
			e.merge(1)
			e.applyAt(e.tip)
			a := e.applyAt(e.tip)
			at, _, _ := a.Waiting()
			if a.Report.Status != report.Waiting || at.Gate != "app.go" || e.planner.state["x"] != tt.whileWaiting {
				t.Fatalf("%s at %q, x = %s: %s", a.Report.Status, at.Gate, e.planner.state["x"], a.Report.Message)
			}
			in := HandApproval{Site: e.site(), Approval: gate.Approval{Act: gate.Act{Op: a.Op, Gate: at.Gate, By: "github:carol"}, Digest: at.Digest}}
			var err error
			in.Declaration, err = in.Site.Declaration(t.Context(), e.tip)
			e.check(err)
			_, err = e.ApproveByHand(t.Context(), in)
			e.check(err)
			a = e.applyAt(e.tip)
			if rounds := a.Report.Rounds; a.Report.ExitCode() != 0 || e.planner.state["x"] != "2" || len(rounds) != 1 || !slices.Equal(rounds[0].ApprovedBy, []string{"github:carol"}) {
				t.Errorf("%s, x = %s, gates %+v: %s", a.Report.Status, e.planner.state["x"], rounds, a.Report.Message)
			}
		})
	}
}
