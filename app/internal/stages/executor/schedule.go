package executor

import (
	"cmp"
	"context"
	"errors"

	"github.com/chant-bot/chant/engine/drivers/parallel"
)

// Run returns when no more steps may start. A failed step is recorded in State and is not an
// error. After an error, the steps that did not start are still pending.
func (ex *Executor) Run(ctx context.Context, guard Guard) error {
	ex.guard = guard
	for len(ex.readyUnits(nil)) > 0 {
		if err := ex.ask(ctx, nil); errors.Is(err, errHalted) {
			return nil
		} else if err != nil {
			return err
		}
		if err := ex.runBatch(ctx); err != nil {
			return err
		}
	}
	return nil
}

// runBatch runs the units that are ready. If roots advance independently, it also starts those that become ready
// meanwhile, so that a slow step delays only its dependents.
func (ex *Executor) runBatch(ctx context.Context) (first error) {
	taken := map[string]bool{}
	ended := make(chan error)
	queue := ex.readyUnits(taken)
	limit := ex.Session.Parallel()
	running := 0
	for len(queue)+running > 0 {
		for len(queue) > 0 && (limit == 0 || running < limit) {
			unit := queue[0]
			queue = queue[1:]
			running++
			go func() {
				_, err := parallel.Catch(func() (struct{}, error) { return struct{}{}, ex.runUnit(ctx, unit) })
				ended <- err
			}()
		}
		if err := <-ended; !errors.Is(err, errHalted) {
			first = cmp.Or(first, err)
		}
		running--
		if first == nil && ex.State.Independent && len(queue)+running > 0 {
			queue = append(queue, ex.readyUnits(taken)...)
		}
	}
	return first
}

// readyUnits returns the steps and groups that may start and are not in taken, and adds them to it. taken may be nil.
func (ex *Executor) readyUnits(taken map[string]bool) (units [][]string) {
	ex.mu.Lock()
	defer ex.mu.Unlock()
	for _, name := range ex.State.Next() {
		if unit := ex.State.Group(name); unit[0] == name && !taken[name] {
			units = append(units, unit)
			if taken != nil {
				taken[name] = true
			}
		}
	}
	return units
}
