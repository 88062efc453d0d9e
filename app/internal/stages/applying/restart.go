package applying

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine/drivers/lease"
)

// Resume continues an apply after a crash. A step with an unknown outcome is not repeated. If saved plans are missing,
// it asks for a new apply.
func Resume(ctx context.Context, st *stage.Stage, in ApplyInput, stored *Apply) (*Apply, error) {
	var resumed *Apply
	stored.transient = transient{}
	defer writeReport(stored)
	err := in.overlap.Lease.With(ctx, in.Client, in.Env, in.Project, func(held *lease.Lease) error {
		rn := &runner{Stage: st, in: in, lease: held, apply: stored}
		if err := in.Client.FetchBranch(ctx, stored.Branch); err != nil {
			return err
		}
		if err := catchUp(ctx, rn.apply, in.Client, st.Now()); err != nil {
			return err
		}
		if stored.caughtUp {
			resumed = stored
			return nil
		}
		if err := rn.reopen(ctx); err != nil {
			return err
		}
		resumed = stored
		return rn.do(ctx, rn.execute, rn.record)
	})
	return resumed, err
}

// reopen checks out the commit of a stored apply, and halts the apply if its plans can no longer be used.
func (rn *runner) reopen(ctx context.Context) error {
	a := rn.apply
	missing := plansMissing(a)
	// A database that replicas do not share can reach another machine only as a backup, which may be outdated.
	a.fromBackup = !rn.in.SharedJournal
	if err := rn.checkOut(ctx, "tree-"+rn.NewID()); err != nil {
		return err
	}
	// A stopping server keeps the lease until these steps have ended too.
	if err := rn.recoverSteps(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	if err := rn.haltIfLocked(ctx); err != nil {
		return err
	}
	if missing {
		a.current().State.Halt("superseded: the files of this run are missing, so it is planned again")
	}
	return nil
}

// Abandon ends an apply that cannot be resumed, and requests a fresh one.
func (a *Apply) Abandon(cause string) {
	state := &a.current().State
	state.Recover()
	state.Halt(fmt.Sprintf("superseded: this run could not be resumed after a restart (%s), so it is planned again", cause))
	conclude(a)
	if a.Passes().Complete() {
		a.Fresh = true // all steps have ended, but a new apply must write the record
	}
	writeReport(a)
}

// plansMissing reports whether a pending step's saved plan is missing.
func plansMissing(a *Apply) bool {
	p := a.current()
	for name, m := range p.State.Members {
		if !m.Status.Final() && p.Set.PlanMissing(name) {
			return true
		}
	}
	return false
}

// haltIfLocked halts the run if another run has since locked a pending root or one that it reads.
func (rn *runner) haltIfLocked(ctx context.Context) error {
	a := rn.apply
	groups := rn.recovery()
	if a.State.Independent {
		groups.Others = mayBeOfOthers(a)
	}
	open, err := groups.Run(ctx, a.Token)
	if err != nil {
		return err
	}
	p := a.current()
	for _, name := range p.State.Order {
		if why := recovery.LockOn(open, rn.session.Input().Project, name, p.Set.Members[name]); why != nil && !p.State.Members[name].Status.Final() {
			p.State.Halt("superseded: " + why.Error())
		}
	}
	return nil
}

// recoverSteps records how the steps ended that were running at the crash.
func (rn *runner) recoverSteps(ctx context.Context) error {
	a := rn.apply
	if err := rn.recovery().DiscardUnlocked(ctx); err != nil {
		return err
	}
	ex, err := newExecution(ctx, rn.in, a, rn.session, nil)
	if err != nil {
		return err
	}
	steps, err := ex.executor()
	if err != nil {
		return err
	}
	return steps.Recover(ctx)
}
