package applying

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// record writes the result to the ledger. A commit counts as applied only if every root applied
// or had no changes.
func (rn *runner) record(ctx context.Context) error {
	ex := rn.execution
	a := rn.apply
	ctx = context.WithoutCancel(ctx)
	open, err := ex.lastGates(ctx)
	if err := errors.Join(err, ex.storeCommands(ctx), ex.storeAttempt(ctx, open && a.Passes().Complete())); err != nil {
		return err
	}
	if open && a.Passes().Complete() {
		if err := writeApplied(ctx, ex.Stage, ex.in.Client, a, ex.line, a.State.Via, ex.in.overlap.Lease); err != nil {
			return err
		}
	}
	conclude(a)
	a.Fresh = a.Fresh && runctl.Cancelled(ctx) == nil
	return save(ctx, ex.in.Journal, a)
}

// needsFresh reports whether only a new plan can continue the apply.
func needsFresh(a *Apply) bool {
	return endsWaiting(a) && a.Passes().Halted() != "" || hasUnknown(a)
}

// outOfRetries reports whether the apply has restarted itself as often as it has roots. Each useful restart finishes
// at least one.
func outOfRetries(a *Apply) bool { return a.Again >= len(a.State.Members) }

// endsWaiting reports whether an apply that has started can do no more, and has neither failed nor finished.
func endsWaiting(a *Apply) bool {
	passes := a.Passes()
	result, _ := passes.Done()
	return result == run.ResultWaiting || passes.Complete() && slices.ContainsFunc(a.Gates.componentGates(), isClosed)
}

func hasUnknown(a *Apply) bool {
	passes := a.Passes()
	for name := range a.State.Members {
		if passes.Member(name).Status == run.Unknown {
			return true
		}
	}
	return false
}

// applyRecord describes the apply for the ledger.
func applyRecord(a *Apply, snap *ledger.Snapshot, via, timestamp string) record.Apply {
	done := record.Apply{
		Env: a.Policy.Env.Name, Commit: a.Commit, Base: a.Base, Digest: a.digest(),
		ApprovedBy: a.approvers(), Via: via, Timestamp: timestamp, Central: a.Policy.Env.Central,
	}
	if tip := a.Policy.Env.DeclaredAt; tip != done.Commit {
		done.Rules = tip
	}
	if via == record.ViaGate { // a resumed apply runs under the approval of its first plan
		done.Digest = a.State.Digest
	}
	if via != record.ViaNothing {
		stored := a.strategy().recordedPlan(a, snap)
		done.Sources = stored.Side().Hash()
		done.Gates = PassedGates(a)
		if stored != a.Set {
			done.Digest = stored.Document.Digest
		}
	}
	return done
}
