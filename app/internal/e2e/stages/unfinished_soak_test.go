//go:build soak

package stages_test

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

func TestTheAuditListsFailedReleasesAndRepairs(t *testing.T) {
	t.Parallel()
	t.Run("release", func(t *testing.T) {
		t.Parallel()
		c := gateRow{}.prepare(t)
		c.git("update-ref", "refs/tags/ci/green/"+c.tip, c.tip)
		_, waits := c.promote()
		c.check(c.approveFrom(c.client(), "alice", waits))
		c.Drivers = refusedPlanner{c.planner}
		c.promote()
		audit := c.audit()
		if n := len(audit.Unfinished); n == 0 || len(audit.Gaps) > 0 || audit.Unfinished[n-1].Cause != record.ForRelease {
			t.Fatalf("%+v", audit)
		}
		last := audit.Unfinished[len(audit.Unfinished)-1]
		c.contains(last.Changed.String(), "may have changed b, c (2 updated); approved by github:alice")
		c.contains(fmt.Sprintf("%+v", last.Approvals), "Approver:github:alice")
		rewriteLedger(c.estate, gate.Path("", waits.Op), "\n")
		if gaps := c.audit().Gaps; len(gaps) == 0 {
			t.Errorf("without the approval: %+v", gaps)
		}
	})
	t.Run("repair", func(t *testing.T) {
		t.Parallel()
		e := newEstateByRoot(t, "", "b", "c")
		e.approvedReplacement()
		e.Drivers = refusedPlanner{e.planner}
		r, err := e.nextRepair()
		e.check(err)
		e.contains(applying.Changed(r.Apply).String(), "may have changed b")
		audit := e.audit()
		if len(audit.Gaps)+len(audit.Unfinished) > 0 {
			t.Fatalf("%+v", audit)
		}
		e.contains(audit.Repairs[0].Changed.String(), "may have changed b (1 replaced); approved by github:alice")
	})
}
