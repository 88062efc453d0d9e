package app

import (
	"context"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/host/issuing"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// removeLeftovers removes the copies of credentials and plans that a killed process left on this machine.
func (s *Server) removeLeftovers(ctx context.Context) {
	issuing.RemoveExpired()
	if err := exec.RemoveAbandoned(""); err != nil {
		s.log.WarnContext(ctx, "copies of credentials may be left in the temporary directory", "error", err)
	}
}

// atEachSweep calls do until stop is called. It is for work on this machine, because only one replica runs the sweep itself.
func (s *Server) atEachSweep(ctx context.Context, do func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		tick := time.NewTicker(s.config.SweepInterval.Std())
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				do(ctx)
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
