package executor

import (
	"cmp"
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Guard reads fresh facts and asks [rootstate.Env.MayStart] about the tasks of one step or group. It runs
// just before they change anything, and without tasks before each batch of steps. No other Guard,
// GatesOpen or Save of the executor runs at the same time.
type Guard func(ctx context.Context, tasks []*Task) (rootstate.Refusal, error)

// CheckGates checks the gates in front of some tasks.
func CheckGates(tasks []*Task, gatesOpen func(*Task) (bool, error)) (rootstate.Check, error) {
	for _, t := range tasks {
		if open, err := gatesOpen(t); err != nil || !open {
			return rootstate.Checked(errGateClosed.Error()), err
		}
	}
	return rootstate.Checked(""), nil
}

// The reasons why a step did not begin. State has the reason for a halt.
var (
	errHalted     = errors.New("the run is halted")
	errGateClosed = errors.New("its gate is closed")
)

// notStartedError is a failure before the driver changed anything. The step may start again.
type notStartedError struct{ error }

// ask calls the guard for a unit, or with no unit before a batch of steps, and turns its refusal into an error.
func (ex *Executor) ask(ctx context.Context, unit []string) error {
	ex.mu.Lock()
	defer ex.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	tasks := make([]*Task, len(unit))
	for i, name := range unit {
		tasks[i] = ex.Tasks[name]
	}
	refusal, err := ex.guard(ctx, tasks)
	err = cmp.Or(ctx.Err(), err) // after a cancel, the guard's answer does not count
	if err == nil && refusal.Effect == rootstate.Halt {
		ex.State.Halt(refusal.Message)
	}
	switch {
	case ex.State.Halted != "":
		return errHalted
	case err != nil:
		return err
	case refusal.Effect == rootstate.Hold:
		return errGateClosed
	case refusal.Effect == rootstate.Fail:
		return &repository.Refusal{Message: refusal.Message}
	}
	return nil
}

// ready is the last check before a driver applies, which may be after a long wait for a worker. If the check itself
// fails, the step is tried again only in a run with Rounds.
func (ex *Executor) ready(ctx context.Context, unit []string) error {
	if err := ex.Lease.Live(); err != nil {
		return notStartedError{err}
	}
	err := ex.ask(ctx, unit)
	if err != nil && ex.Rounds {
		return notStartedError{err}
	}
	return err
}
