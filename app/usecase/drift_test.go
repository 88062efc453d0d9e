package usecase

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/app/internal/drift"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/report"
)

// approvedCorrection lets x drift, and approves its correction.
func (e *estate) approvedCorrection() {
	e.push("README.md", "text", "words")
	e.apply("111")
	e.planner.state["x"] = "9"
	e.check(e.approveAs("alice", e.correct()))
}

func (e *estate) correct() *Apply {
	a, err := e.tryApply(ApplyInput{Env: "prod", Correct: []string{"app"}})
	e.check(err)
	return a
}

func (e *estate) checkDrift() error {
	_, err := drift.Check(e.t.Context(), e.inner(), drift.Input{Site: e.site(), Branch: "main", Env: "prod", Dir: e.t.TempDir()})
	return err
}

func TestACleanCheckEndsTheApprovalOfACorrection(t *testing.T) {
	t.Parallel()
	corrects := func(e *estate, number int, want report.Status) {
		e.t.Helper()
		e.planner.state["x"] = "9"
		if a := e.correct(); a.Correction.Number != number || a.Report.Status != want {
			e.t.Errorf("correction %d is %s, want %d %s", a.Correction.Number, a.Report.Status, number, want)
		}
	}
	runEstates(t, map[string]func(*estate){
		"the drift went away": func(e *estate) {
			e.approvedCorrection()
			e.planner.state["x"] = "1"
			e.check(e.checkDrift())
			e.check(e.checkDrift())
			corrects(e, 2, report.Refused)
		},
		"the drift remains": func(e *estate) {
			e.approvedCorrection()
			e.check(e.checkDrift())
			corrects(e, 1, report.Applied)
		},
		"the ledger cannot be written": func(e *estate) {
			e.approvedCorrection()
			e.planner.state["x"] = "1"
			e.git("config", "receive.hideRefs", "refs")
			result, err := drift.Check(e.t.Context(), e.inner(), drift.Input{Site: e.site(), Branch: "main", Env: "prod", Dir: e.t.TempDir()})
			e.check(err)
			e.contains(result.Warning, "correction 1 is still open")
		},
		"a running correction writes its own record": func(e *estate) {
			e.approvedCorrection()
			e.planner.state["x"] = "1"
			other := e.site()
			other.Leases = lease.Open(other.Clone, "test:2:00000000", lease.SystemClock())
			e.check(e.inner().WithLease(e.t.Context(), other, "prod", "", func(*lease.Lease) error {
				e.contains(fmt.Sprint(e.checkDrift()), drift.ErrOverlapped.Error())
				return nil
			}))
			corrects(e, 1, report.Applied)
		},
	})
}
