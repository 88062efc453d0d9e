package runctl_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/engine"
)

func TestShutdownInterruptsPlansButNotApplies(t *testing.T) {
	t.Parallel()
	ctx, shutDown := context.WithCancel(t.Context())
	planning, plan := runctl.Begin(ctx, runctl.Plan, "net")
	applying, apply := runctl.Begin(ctx, runctl.Apply, "net")
	shutDown()
	if planning.Err() == nil || applying.Err() != nil {
		t.Errorf("plan: %v, apply: %v", planning.Err(), applying.Err())
	}
	if err := errors.Join(plan.End(), apply.End(), runctl.Cancelled(ctx)); err != nil {
		t.Errorf("a shutdown counts as a cancellation: %v", err)
	}
}

func TestCancelInterruptsRunningAndLaterSteps(t *testing.T) {
	t.Parallel()
	signal := runctl.NewSignal(t.Context())
	ctx := runctl.With(t.Context(), runctl.Options{Cancel: signal})
	applying, running := runctl.Begin(ctx, runctl.Apply, "net")
	signal.Cancel("alice")
	signal.Cancel("bob")
	<-applying.Done()
	_, later := runctl.Begin(ctx, runctl.Plan, "app")
	for _, err := range []error{later.End(), running.End(), runctl.Cancelled(ctx)} {
		if _, told := errors.AsType[*engine.Told](err); !told || err.Error() != "cancelled by alice" {
			t.Errorf("got %v", err)
		}
	}
}

func TestTimeoutNamesItsSetting(t *testing.T) {
	t.Parallel()
	ctx := runctl.With(t.Context(), runctl.Options{ApplyTimeout: runctl.Timeout{After: time.Nanosecond, Setting: "timeouts.apply"}})
	applying, step := runctl.Begin(ctx, runctl.Apply, "net")
	<-applying.Done()
	if err := step.End(); !errors.Is(err, runctl.ErrTimedOut) || err.Error() != "apply timed out after 1ns; raise timeouts.apply" {
		t.Errorf("got %v", err)
	}
}
