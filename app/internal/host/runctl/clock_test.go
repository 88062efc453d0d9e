package runctl_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

func TestWaitingForAWorkerDoesNotCountAgainstTheTimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		pool := exec.NewPool(1)
		go func() { _ = pool.Do(t.Context(), func() error { time.Sleep(time.Hour); return nil }) }()
		start := time.Now()
		ctx, step := runctl.Begin(runctl.With(t.Context(), runctl.Options{PlanTimeout: runctl.Timeout{After: 10 * time.Minute}}), runctl.Plan, "net")
		time.Sleep(4 * time.Minute)
		err := pool.Do(ctx, func() error { <-ctx.Done(); return nil })
		if took := time.Since(start); err != nil || took != time.Hour+6*time.Minute || !errors.Is(step.End(), runctl.ErrTimedOut) {
			t.Errorf("ended after %s: %v", took, err)
		}
	})
}
