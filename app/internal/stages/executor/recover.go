package executor

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/engine/run"
)

// Recover records the outcomes of the steps that were running when State was last stored. A
// step whose outcome cannot be found is unknown, and its plan is never applied again.
func (ex *Executor) Recover(ctx context.Context) error {
	for _, name := range ex.State.Order {
		if ex.State.Members[name].Status != run.Running {
			continue
		}
		if err := ex.recoverUnit(ctx, ex.State.Group(name)); err != nil {
			return fmt.Errorf("recovering the apply of %s: %w", name, err)
		}
	}
	return ex.update(ctx, func() error { ex.State.Recover(); return nil })
}

func (ex *Executor) recoverUnit(ctx context.Context, unit []string) error {
	t := ex.Tasks[unit[0]]
	planned := t.Set != nil && !t.IsGate()
	// A step's result is stored beside its plan. A group's journal is stored elsewhere.
	missing := planned && t.Set.PlanMissing(t.Member())
	if planned && (!missing || t.group() != nil) {
		plan, err := ex.load(ctx, unit)
		defer plan.done()
		if err != nil {
			return err
		}
		if ends, found, err := plan.recover(ctx); err != nil {
			return err
		} else if found {
			markCancelled(ends, runctl.Cancelled(ctx))
			return ex.finish(ctx, unit, ends)
		}
	}
	if missing {
		return ex.finish(ctx, unit, sameEnd(unit, run.Outcome{Unknown: true, Error: "the step started, but its result is unknown because the run's files are missing"}))
	}
	return ex.update(ctx, func() error { return ex.State.NotStarted(unit[0]) })
}
