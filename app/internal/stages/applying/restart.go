package applying

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine/drivers/lease"
)

// Resume continues an apply after a crash. Steps with an unknown outcome are not repeated. If saved
// plans are missing, it requests a fresh apply.
func Resume(ctx context.Context, st *stage.Stage, in ApplyInput, a *Apply) (*Apply, error) {
	var resumed *Apply
	err := in.overlap.Lease.With(ctx, in.Site, in.Env, in.Member, func(held *lease.Lease) error {
		if err := in.Site.FetchBranch(ctx, a.Branch); err != nil {
			return err
		}
		if err := a.catchUp(ctx, in.Site, st.Now()); err != nil {
			return err
		}
		if a.caughtUp {
			resumed = a
			return nil
		}
		plans := a.plansMissing()
		// Only a backup brings a database that is not shared to another machine.
		shared, tells := in.Journal.(interface{ Shared() bool })
		a.restored = !tells || !shared.Shared()
		session, err := sessionOf(ctx, st, in, a, "tree-"+st.NewID())
		if err != nil {
			return err
		}
		// A stopping server keeps the lease until these steps have ended too.
		if err := recoverSteps(context.WithoutCancel(ctx), in, a, session); err != nil {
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

// Abandon ends an apply that cannot be resumed, and requests a fresh one.
func (a *Apply) Abandon(cause string) {
	state := &a.current().State
	state.Recover()
	state.Halt(fmt.Sprintf("superseded: this run could not be resumed after a restart (%s), so it is planned again", cause))
	a.conclude()
	if a.Passes().Complete() {
		a.Fresh = true // only the record remains
	}
}

// plansMissing reports whether a pending step's saved plan is missing.
func (a *Apply) plansMissing() bool {
	p := a.current()
	for name, m := range p.State.Members {
		if !m.Status.Final() && p.Set.PlanMissing(name) {
			return true
		}
	}
	return false
}

// haltIfLocked halts the run if another run has since locked a pending member or one that it reads.
func haltIfLocked(ctx context.Context, in ApplyInput, a *Apply, session *planning.Session) error {
	groups := in.recovery(session)
	if a.State.Independent {
		groups.Others = a.mayBeOfOthers()
	}
	open, err := groups.Run(ctx, a.Token)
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
