package applying

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// plan plans the target. It ends the apply if that fails, or if every root is in another apply.
func (rn *runner) plan(ctx context.Context) error {
	a := rn.apply
	withdraw := rn.in.announceRetry(ctx, rn.Stage, rn.target)
	if err := rn.planTarget(ctx); err != nil {
		return err
	}
	switch {
	case a.endedEarly:
		err := rn.listMerges(ctx)
		stopMembers(a, rn.Now())
		return err
	case isQueued(a):
		inheritErrors(a, rn.in)
		a.endAs(report.Waiting, reportStops(a))
		return rn.listMerges(ctx)
	}
	rn.withdraw = withdraw
	return nil
}

// planTarget plans with plan credentials. It ends the apply if a failed plan stops every root.
func (rn *runner) planTarget(ctx context.Context) (err error) {
	a := rn.apply
	t := rn.target
	a.Tried = t.tried
	a.Range = Range(t)
	a.Ahead = t.ahead
	a.Holds = t.records.Holds
	a.StartedAt = gate.Timestamp(rn.Now())
	if a.Correction == nil {
		a.States = new(t.records.States)
	}
	a.Merges, err = MergesOf(t.snap, t)
	if err != nil {
		return err
	}
	if err := rn.planMembers(ctx); err != nil {
		problem := repository.ForUser(err)
		if problem == nil || ctx.Err() != nil {
			return err
		}
		a.endAs(report.PlanFailed, problem.Error())
		return nil
	}
	a.Open = a.Set.LockIDs()
	a.Members = rn.session.Scope.Members()
	a.Upstream = rn.session.Upstream(a.Set)
	left, err := rn.findLeftOut(ctx)
	if refusal, refused := errors.AsType[*repository.Refusal](err); refused {
		a.Set = nil
		a.endAs(report.PlanFailed, refusal.Message)
		return nil
	}
	if err != nil {
		return err
	}
	if err := errors.Join(followRoots(ctx, a, rn.in, rn.session, left), leaveOutFrozen(a)); err != nil {
		return err
	}
	if err := reportPlan(a); err != nil {
		return err
	}
	a.Rounds = a.Before.Rounds
	a.Status = report.Planned // also after a failed plan, because other roots may still apply
	if len(a.Set.Members) == 0 {
		a.Status = report.Nothing
	}
	followRecord(a, a.Stopped)
	a.Before.mark(a.Set)
	a.strategy().afterPlan(a)
	return nil
}

func (rn *runner) planMembers(ctx context.Context) error {
	a := rn.apply
	if err := rn.checkOut(ctx, "tree"); err != nil {
		return err
	}
	plan := rn.session.Input()
	if err := a.Correction.narrow(rn.session, &plan); err != nil {
		return err
	}
	busy, err := rn.in.overlap.busy(ctx, rn.session, rn.target.records)
	if err != nil {
		return err
	}
	groups := rn.recovery()
	groups.Others = func(member string) bool { return busy[member].Cause == record.Applying }
	plan.Open, err = groups.Run(ctx, "")
	if err != nil {
		return err
	}
	plan.Applied = appliedBefore(a, rn.in.Resume)
	plan.Passed = passedBefore(a)
	planning.LeaveOut(&plan, busy)
	a.Set, err = planning.PlanMembers(ctx, rn.Stage, plan)
	if err != nil {
		return err
	}
	a.FanOut = a.Set.FanOut
	a.Stops = busy
	return nil
}

// checkOut opens a session at the apply's commit, in a directory of the run.
func (rn *runner) checkOut(ctx context.Context, dir string) (err error) {
	a := rn.apply
	in := rn.in
	rn.session, err = planning.SessionAt(ctx, rn.Stage, a.Commit, in.Project, dir, planning.PlanInput{
		Client: in.Client, Env: a.Policy.Env, Envs: a.Policy.Envs, Base: a.Base, Head: a.Commit, Tried: a.Tried, States: a.States,
		Ahead: a.Ahead, Unfinished: unfinishedMembers(a), Components: a.Correction.components(), Roots: a.Correction.addresses(),
		RunDir: a.Dir, KeepTrees: true, Progress: in.Progress, WaveByWave: a.gated() || in.repair != nil,
	})
	if err != nil {
		return err
	}
	a.components = rn.session.Components()
	a.identities = rn.session.Scope.Identities()
	a.machine, err = rn.Drivers.Machine()
	return err
}

func (rn *runner) recovery() recovery.Recovery {
	return recovery.Recovery{Session: rn.session, DryRun: rn.in.DryRun}
}
