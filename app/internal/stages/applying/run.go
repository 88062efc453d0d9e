package applying

import (
	"cmp"
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Run plans the green commit, checks its approvals and applies it under the environment's lease.
// The result is in the apply's report. After an error, the caller should retry.
func Run(ctx context.Context, st *stage.Stage, in ApplyInput) (*Apply, error) {
	in.overlap.Lease = cmp.Or(in.overlap.Lease, new(stage.SharedLease))
	rn := &runner{Stage: st, in: in}
	err := in.overlap.Lease.With(ctx, in.Client, in.Env, in.Project, func(held *lease.Lease) error {
		rn.lease = held
		if err := rn.do(ctx, rn.updateLedger, rn.findTarget, rn.plan, rn.readHistory, rn.readNewer, rn.decide); err != nil {
			return rn.discard(err)
		}
		if err := storeMark(ctx, in, rn.mark); err != nil {
			return err
		}
		if rn.apply.endedEarly {
			return rn.recordStops(ctx)
		}
		return rn.do(ctx, rn.execute, rn.record)
	})
	return rn.result(), err
}

// runner takes an apply, a repair or a release through its steps. Each step leaves what the next ones need.
type runner struct {
	*stage.Stage

	in    ApplyInput
	lease *lease.Lease

	// From updateLedger: what a CI job has seen, for the next one. It may be nil.
	mark *record.Mark
	// From findTarget.
	target Target
	apply  *Apply
	// From plan. withdraw removes the notice on pull requests that a failed apply runs again.
	session  *planning.Session
	withdraw func()
	// From readHistory: the ledger after the plan, and its approved plans, newest first.
	snap     *ledger.Snapshot
	approved []cover.Merge
	// From execute.
	execution *execution
}

// do runs steps in order, until one fails or ends the apply.
func (rn *runner) do(ctx context.Context, steps ...func(context.Context) error) error {
	for _, step := range steps {
		if err := step(ctx); err != nil || rn.apply != nil && rn.apply.endedEarly {
			return err
		}
	}
	return nil
}

// discard drops an apply whose approvals could not be checked, because its report would read as a success.
func (rn *runner) discard(cause error) error {
	if rn.withdraw != nil {
		rn.withdraw()
		rn.apply = nil
	}
	return cause
}

// result returns the apply with an up-to-date report, or nil if there is none to show.
func (rn *runner) result() *Apply {
	if rn.apply != nil {
		rn.markVarying()
		writeReport(rn.apply)
	}
	return rn.apply
}

func (rn *runner) asker() asker { return asker{rn.Stage, rn.in.Client, rn.apply} }

// updateLedger fetches the branch, and records what the apply would otherwise miss.
func (rn *runner) updateLedger(ctx context.Context) (err error) {
	in := rn.in
	if err := repository.FetchForStage(ctx, in.Client, in.Branch); err != nil {
		return err
	}
	if err := recording.RestartIfRewritten(ctx, rn.Stage, in.Client, in.Branch, in.Env); err != nil {
		return err
	}
	rn.mark, err = prepareJob(ctx, rn.Stage, in)
	return err
}

// findTarget finds the commit and its base. It ends the apply if that commit is not green, or has applied.
func (rn *runner) findTarget(ctx context.Context) error {
	in := rn.in
	t, err := in.target(ctx, rn.Stage)
	if err == nil && in.Found != nil {
		err = in.Found(t.Commit)
	}
	if err != nil {
		return err
	}
	rn.target = t
	op := project.OpGreen(t.Commit, in.Project)
	if in.repair != nil {
		op = project.OpRepair(in.repair.Number, in.Project)
	}
	a, err := rn.newAttempt(op)
	if err != nil {
		return err
	}
	a.Stopped = in.stopped()
	followEarlier(a, in.Earlier)
	switch {
	case t.Refusal != "":
		a.refuse(report.NotGreen, report.NotGreenMessage(project.Short(t.Commit), t.Refusal))
	case t.Done:
		a.endAs(report.Nothing, "this commit is the one last applied")
	default:
		if err := rn.admit(ctx, a); err != nil {
			return err
		}
	}
	rn.apply = a
	return nil
}

// newAttempt returns an unplanned apply of the target.
func (rn *runner) newAttempt(op string) (*Apply, error) {
	t := &rn.target
	a := &Apply{
		Version: Version, Commit: t.Commit, Base: t.base, Approval: report.Approval{Status: report.Pending},
		Branch: rn.in.Branch, Project: rn.in.Project, Dir: rn.in.Dir, OnlyWave: rn.in.Wave,
		Policy: t.Policy, Prefix: t.Prefix, Follows: t.follows(), Correction: t.correction,
		Op: op, Token: rn.NewID(), Round: 1,
	}
	return a, startReport(a)
}

// admit checks that an apply may run now, and reads what earlier attempts have left on the ledger.
func (rn *runner) admit(ctx context.Context, a *Apply) error {
	t := &rn.target
	if err := a.strategy().checkInput(rn.in); err != nil {
		return err
	}
	if err := rn.in.overlap.admits(t.Policy.Env); err != nil {
		return err
	}
	if err := storeBase(ctx, rn.in, *t); err != nil {
		return err
	}
	if err := errors.Join(readAttempted(ctx, a, rn.in.Client), releaseLost(ctx, a, rn.in, t, rn.Now())); err != nil {
		return err
	}
	a.Unfinished = t.records.Unfinished(repository.SHAs(t.line))
	return nil
}
