//go:build soak

package stages_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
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
			closed := applying.ClosedGates(a)
			if len(closed) != 1 {
				t.Fatalf("%s at %d gates: %s", a.Report.Status, len(closed), a.Report.Message)
			}
			at := closed[0]
			if a.Report.Status != report.Waiting || at.Name != "app.go" || e.planner.state["x"] != tt.whileWaiting {
				t.Fatalf("%s at %q, x = %s: %s", a.Report.Status, at.Name, e.planner.state["x"], a.Report.Message)
			}
			in := approving.HandApproval{Client: e.client(), Approval: gate.Approval{Act: gate.Act{Op: a.Op, Gate: at.Name, By: "github:carol"}, Digest: at.Digest}}
			var err error
			in.Declaration, err = in.Client.Declaration(t.Context(), e.tip)
			e.check(err)
			_, err = approving.Approve(t.Context(), e.Stage, in)
			e.check(err)
			a = e.applyAt(e.tip)
			if rounds := a.Report.Rounds; a.Report.ExitCode() != 0 || e.planner.state["x"] != "2" || len(rounds) != 1 || !slices.Equal(rounds[0].ApprovedBy, []string{"github:carol"}) {
				t.Errorf("%s, x = %s, gates %+v: %s", a.Report.Status, e.planner.state["x"], rounds, a.Report.Message)
			}
		})
	}
}

// The retry's plan lacks the root that has applied, so nobody has approved its digest.
func TestARetryBehindAComponentGatePassesTheAudit(t *testing.T) {
	t.Parallel()
	// Each entry has the roots that fail in one run.
	for _, failures := range [][]string{{"c"}, {"c", "c"}, {"c app", "app"}} {
		e := newEstate(t, "b", "c")
		both := strings.Replace(gatedComponent, `"go"}, `, `"go"}, {"kind": "terraform-apply", "root": "b"}, `, 1)
		e.tip = gittest.Write(t, e.remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"b.component.json": nil, "c.component.json": []byte(both)}})
		e.edit(1, rootB, "1", "2")
		e.edit(1, rootC, "1", "2")
		e.approved(1, "x = 1", "x = 2")
		e.merge(1)
		e.planner.before = func(string) error { return errors.New("quota exceeded") }
		_, waits := e.outcome(e.applyAt(e.tip), nil)
		e.approveAnswer(*waits)
		for _, roots := range failures {
			e.planner.before = func(root string) error {
				if slices.Contains(strings.Fields(roots), root) {
					return errors.New("quota exceeded")
				}
				return nil
			}
			e.earlier = e.applyAt(e.tip)
		}
		e.planner.before = nil
		if a := e.applyAt(e.tip); a.Report.Status != report.Applied {
			t.Fatalf("%s: %s", a.Report.Status, a.Report.Message)
		}
		if gaps := e.audit().Gaps; len(gaps) > 0 {
			t.Errorf("after failures of %q: %+v", failures, gaps)
		}
	}
}
