//go:build e2e || soak

package stages_test

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/drift"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// approvedCorrection lets x drift, and approves its correction.
func approvedCorrection(e *estate) {
	e.push("README.md", "text", "words")
	e.apply("111")
	e.planner.state["x"] = "9"
	e.check(e.approveAs("alice", correct(e)))
}

func correct(e *estate) *applying.Apply {
	a, err := e.tryApply(applying.ApplyInput{Env: "prod", Correct: []string{"app"}})
	e.check(err)
	return a
}

func checkDrift(e *estate) error {
	_, err := drift.Check(e.t.Context(), e.Stage, drift.Input{Client: e.client(), Branch: "main", Env: "prod", Dir: e.t.TempDir()})
	return err
}

func TestACleanCheckEndsTheApprovalOfACorrection(t *testing.T) {
	t.Parallel()
	corrects := func(e *estate, number int, want report.Status) {
		e.t.Helper()
		e.planner.state["x"] = "9"
		if a := correct(e); a.Correction.Number != number || a.Report.Status != want {
			e.t.Errorf("correction %d is %s, want %d %s", a.Correction.Number, a.Report.Status, number, want)
		}
	}
	runEstates(t, map[string]func(*estate){
		"the drift went away": func(e *estate) {
			approvedCorrection(e)
			e.planner.state["x"] = "1"
			e.check(checkDrift(e))
			e.check(checkDrift(e))
			corrects(e, 2, report.Refused)
		},
		"the drift remains": func(e *estate) {
			approvedCorrection(e)
			e.check(checkDrift(e))
			corrects(e, 1, report.Applied)
		},
		"the ledger cannot be written": inSoak(func(e *estate) {
			approvedCorrection(e)
			e.planner.state["x"] = "1"
			e.git("config", "receive.hideRefs", "refs")
			result, err := drift.Check(e.t.Context(), e.Stage, drift.Input{Client: e.client(), Branch: "main", Env: "prod", Dir: e.t.TempDir()})
			e.check(err)
			e.contains(result.Warning, "correction 1 is still open")
		}),
		"a running correction writes its own record": inSoak(func(e *estate) {
			approvedCorrection(e)
			e.planner.state["x"] = "1"
			other := e.client()
			other.Leases = lease.Open(other.Clone, "test:2:00000000", lease.SystemClock())
			e.check(e.Stage.WithLease(e.t.Context(), other, "prod", "", func(*lease.Lease) error {
				e.contains(fmt.Sprint(checkDrift(e)), drift.ErrOverlapped.Error())
				return nil
			}))
			corrects(e, 1, report.Applied)
		}),
	})
}

// askToCorrectB asks for a correction of b, and runs it as far as it can go.
func askToCorrectB(e *estate, want record.RepairStatus) *repairing.Result {
	e.t.Helper()
	e.askFor(record.Repair{Root: "b", Drift: true, By: "github:carol"})
	return e.repairs(want, 0)
}

func TestARequestedCorrection(t *testing.T) {
	t.Parallel()
	audited := func(e *estate) {
		e.t.Helper()
		if gaps := e.audit().Gaps; len(gaps) > 0 {
			e.t.Errorf("%+v", gaps)
		}
	}
	runByRoot(t, `, "requireReview": true`, map[string]func(*estate){
		"passes a root that waits, and applies no merge": func(e *estate) {
			e.mergeUnapproved(1, rootC, "1", "2")
			e.ends(3, "11111")
			e.planner.state["b"] = "9"
			r := askToCorrectB(e, record.RepairWaiting)
			e.contains(r.Apply.Report.Green.Cover[0].Reason, "a drift correction needs its own approval")
			e.ends(3, "11191")
			e.check(e.approveRepair("alice", r))
			e.repairs(record.RepairDone, 0)
			e.check(e.approveRoot("alice", "", e.ends(3, "11111")))
			e.ends(0, "11112")
			audited(e)
		},
		"ends when a check finds its roots in sync": inSoak(func(e *estate) {
			e.planner.state["b"] = "9"
			e.check(e.approveRepair("alice", askToCorrectB(e, record.RepairWaiting)))
			e.planner.state["b"], e.planner.state["c"] = "1", "9"
			e.check(checkDrift(e))
			e.planner.state["b"] = "9"
			e.repairs(record.RepairDone, 0)
			e.ends(0, "11199")
			audited(e)
		}),
		"outlives a check that finds its drift": inSoak(func(e *estate) {
			e.planner.state["b"] = "9"
			e.check(e.approveRepair("alice", askToCorrectB(e, record.RepairWaiting)))
			e.check(checkDrift(e))
			e.repairs(record.RepairDone, 0)
			e.ends(0, "11111")
		}),
		"passes a frozen root that has a change": inSoak(func(e *estate) {
			e.freeze("c")
			e.mergeApproved(1, rootC, "1", "2")
			e.ends(3, "11111")
			e.planner.state["b"] = "9"
			e.check(e.approveRepair("alice", askToCorrectB(e, record.RepairWaiting)))
			e.repairs(record.RepairDone, 0)
			e.ends(3, "11111")
		}),
		"leaves out a frozen dependent": inSoak(func(e *estate) {
			e.mergeUnapproved(1, "c.component.json", `"dependsOn":[]`, `"dependsOn":["b"]`)
			e.ends(0, "11111")
			e.freeze("c")
			e.planner.state["b"], e.planner.state["c"] = "9", "9"
			e.check(e.approveRepair("alice", askToCorrectB(e, record.RepairWaiting)))
			e.contains(fmt.Sprint(runview.AllWarnings(e.repairs(record.RepairDone, 0).Apply)), "leaves it out")
			e.ends(0, "11119")
		}),
		"needs a new approval when the drift returns or changes": inSoak(func(e *estate) {
			e.planner.state["b"] = "9"
			e.check(e.approveRepair("alice", askToCorrectB(e, record.RepairWaiting)))
			e.repairs(record.RepairDone, 0)
			e.planner.state["b"] = "9"
			e.check(e.approveRepair("alice", askToCorrectB(e, record.RepairWaiting)))
			e.planner.state["b"] = "8"
			e.repairs(record.RepairWaiting, 0)
			e.ends(0, "11181")
		}),
		"refuses a root that has a change waiting": func(e *estate) {
			e.mergeUnapproved(1, rootB, "1", "2")
			e.ends(3, "11111")
			e.planner.state["b"] = "9"
			e.contains(askToCorrectB(e, record.RepairFailed).Problem, "Apply or revert that change first")
		},
		"ends if there is no drift": inSoak(func(e *estate) {
			askToCorrectB(e, record.RepairDone)
			audited(e)
		}),
	})
}
