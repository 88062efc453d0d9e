package app

import (
	"context"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// removeLeftovers removes the copies of credentials and plans that a killed process left on this machine.
func (s *Server) removeLeftovers(ctx context.Context) {
	credentials.RemoveExpired()
	if err := exec.RemoveAbandoned(""); err != nil {
		s.log.WarnContext(ctx, "copies of credentials may be left in the temporary directory", "error", err)
	}
}

// keepUp recovers interrupted group applies, removes leftover files and maintains the clones, as often as the sweep runs.
// Every replica does this for its own machine, while only one runs the sweep.
func (s *Server) keepUp(ctx context.Context) {
	for {
		current := s.current.Load()
		if current.groups != nil {
			current.groups.endLeft(ctx)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(current.config.SweepInterval.Std()):
		}
		s.removeLeftovers(ctx) // an apply that outlived the last server keeps its files until it ends
		current.maintainClones(ctx)
	}
}

// background runs a task until ctx is done or stop is called. stop waits for its end.
func background(ctx context.Context, task func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { task(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}
