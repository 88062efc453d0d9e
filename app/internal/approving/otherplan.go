package approving

import (
	"fmt"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// anotherPlanWaits names the plan that waits, and its approve line.
func anotherPlanWaits(waits *gate.Record) string {
	return fmt.Sprintf("another plan waits at %s %s: %s. Review that one, and if it is right, approve it: %s",
		waits.Op, waits.Gate, waits.PlanDigest, report.CommandLine(waits.Op, waits.Gate, waits.PlanDigest, "", waits.Signed))
}

// refuseOtherPlan refuses if a plan waits at the approval's gate of one of the commits, which are
// newest first. An applied commit has overtaken the older ones.
func (in HandApproval) refuseOtherPlan(snap *ledger.Snapshot, env string, commits []git.Commit) error {
	prefix := project.LedgerPrefix(in.Member)
	for _, c := range commits {
		if applied, err := repository.ReadApply(snap, prefix, env, c.SHA); err != nil || applied != nil {
			return err
		}
		op := project.OpGreen(c.SHA, in.Member)
		lines, err := gating.GateLines(snap, prefix, op)
		if err != nil {
			return err
		}
		if waits := gate.Evaluate(lines, gate.Query{Op: op, Gate: in.Approval.Gate, Env: env}).Standing; waits != nil && !waits.PlanDigest.IsZero() {
			return failure.Refusef("%s is merged, and %s", in.Approval.Op, anotherPlanWaits(waits))
		}
	}
	return nil
}
