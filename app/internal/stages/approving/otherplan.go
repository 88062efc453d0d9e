package approving

import (
	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// refuseOtherPlan returns a refusal if a plan waits at the approval's gate of one of the commits, which are newest
// first. It stops at an applied commit, because older gates no longer matter.
func (in HandApproval) refuseOtherPlan(snap *ledger.Snapshot, env string, commits []git.Commit) error {
	prefix := project.LedgerPrefix(in.Project)
	for _, c := range commits {
		if applied, err := repository.ReadApply(snap, prefix, env, c.SHA); err != nil || applied != nil {
			return err
		}
		op := project.OpGreen(c.SHA, in.Project)
		lines, err := guards.GateLines(snap, prefix, op)
		if err != nil {
			return err
		}
		if waits := gate.Evaluate(lines, gate.Query{Op: op, Gate: in.Approval.Gate, Env: env}).Standing; waits != nil && !waits.PlanDigest.IsZero() {
			at := gate.Approval{Act: gate.Act{Op: op, Env: env}}
			return in.withCurrentLine(snap, at, repository.Refusef("%s is merged, and another plan waits at %s %s: %s", in.Approval.Op, op, waits.Gate, waits.PlanDigest))
		}
	}
	return nil
}
