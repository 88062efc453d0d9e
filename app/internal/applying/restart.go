package applying

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/app/internal/recovery"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine/drivers/lease"
)

// Resume carries an apply on that a crash interrupted: what a supervisor saw end
// is taken, what nobody saw end is not repeated, the rest applies under the
// approvals that still stand. Where its saved plans are gone the run ends there,
// and a fresh apply is due.
func Resume(ctx context.Context, st *stage.Stage, in ApplyInput, a *Apply) (*Apply, error) {
	var resumed *Apply
	err := st.WithLease(ctx, in.Site, in.Env, in.Member, func(held *lease.Lease) error {
		if err := in.Site.FetchBranch(ctx, a.Branch); err != nil {
			return err
		}
		plans := a.plansMissing()
		session, err := sessionOf(ctx, st, in, a, "tree-"+st.NewID())
		if err != nil {
			return err
		}
		if err := recoverSteps(ctx, in, a, session); err != nil {
			return err
		}
		if err := haltIfLocked(ctx, in, a, session); err != nil {
			return err
		}
		if plans {
			a.current().State.Halt("superseded: the files of this run are missing, so it is planned again")
		}
		resumed = a
		return execute(ctx, in, a, session, held)
	})
	return resumed, err
}

// Abandon ends an apply that can't be carried on. What may have run is unknown; a
// fresh plan decides about everything.
func (a *Apply) Abandon(cause string) {
	state := &a.current().State
	state.Recover()
	state.Halt(fmt.Sprintf("superseded: this run could not be resumed after a restart (%s), so it is planned again", cause))
	a.conclude()
	if a.Passes().Complete() {
		a.Fresh = true // what is left is to record it
	}
}

// plansMissing tells whether a saved plan that is still to be applied is not there.
func (a *Apply) plansMissing() bool {
	p := a.current()
	for name, m := range p.State.Members {
		if !m.Status.Final() && p.Set.PlanMissing(name) {
			return true
		}
	}
	return false
}

// haltIfLocked ends what the run may still apply where a group that another run
// applied meanwhile left its members without their states: one of them, or what reads
// outputs that may not stand any more.
func haltIfLocked(ctx context.Context, in ApplyInput, a *Apply, session *planning.Session) error {
	open, err := in.recovery(session).Run(ctx, a.Token)
	if err != nil {
		return err
	}
	p := a.current()
	for _, name := range p.State.Order {
		if why := recovery.LockOn(open, session.Input().Project, name, p.Set.Members[name]); why != nil && !p.State.Members[name].Status.Final() {
			p.State.Halt("superseded: " + why.Error())
		}
	}
	return nil
}

// recoverSteps records how the steps ended that were running at the crash.
func recoverSteps(ctx context.Context, in ApplyInput, a *Apply, session *planning.Session) error {
	if err := in.recovery(session).DiscardUnlocked(ctx); err != nil {
		return err
	}
	ex, err := newExecution(ctx, in, a, session, nil)
	if err != nil {
		return err
	}
	steps, err := ex.executor()
	if err != nil {
		return err
	}
	return steps.Recover(ctx)
}
