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

// runBatch runs the units that are ready. In an independent state it adds those that become ready while
// others are running, so that a slow step delays only its dependents.
func (ex *Executor) runBatch(ctx context.Context) (first error) {
	taken, ended := map[string]bool{}, make(chan error)
	queue, running, limit := ex.readyUnits(taken), 0, ex.Session.Parallel()
	for len(queue)+running > 0 {
		for ; len(queue) > 0 && (limit == 0 || running < limit); queue, running = queue[1:], running+1 {
			go func(unit []string) {
				_, err := parallel.Catch(func() (struct{}, error) { return struct{}{}, ex.runUnit(ctx, unit) })
				ended <- err
			}(queue[0])
		}
		if err := <-ended; !errors.Is(err, errHalted) {
			first = cmp.Or(first, err)
		}
		if running--; first == nil && ex.State.Independent && len(queue)+running > 0 {
			queue = append(queue, ex.readyUnits(taken)...)
		}
	}
	return first
}

// readyUnits returns the steps and groups that may start and are not taken, and marks them. taken may be nil.
func (ex *Executor) readyUnits(taken map[string]bool) (units [][]string) {
	ex.mu.Lock()
	defer ex.mu.Unlock()
	for _, name := range ex.State.Next() {
		if unit := ex.State.Group(name); unit[0] == name && !taken[name] {
			if units = append(units, unit); taken != nil {
				taken[name] = true
			}
		}
	}
	return units
}
