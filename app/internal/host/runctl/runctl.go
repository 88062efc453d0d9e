// Package runctl carries a run's log destination, timeouts and cancel signal in
// a context. Hosts call With; the planner and the executor call Begin for each
// step. Without With, steps have no log and no timeout.
package runctl

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// Phase is what a step does.
type Phase string

// The phases of a step.
const (
	Plan  Phase = "plan"
	Apply Phase = "apply"
)

// StepLog receives the output of one step. Line may be called concurrently.
type StepLog interface {
	Line(text string)
	Close()
}

// Timeout limits the duration of one step, without its waits for a worker.
type Timeout struct {
	After   time.Duration // zero: no limit
	Setting string        // the setting or flag that raises it
}

// Options are the controls of one run. Every field is optional.
type Options struct {
	// Log opens the log of a step. It may be called concurrently.
	Log          func(phase Phase, name string) StepLog
	PlanTimeout  Timeout
	ApplyTimeout Timeout
	Cancel       *Signal
	// AwaitCancel waits until someone cancels one step of an apply, and returns who. It returns "" when ctx ends.
	AwaitCancel func(ctx context.Context, step string) (by string)

	// Cache stores what plans read from the cloud. It may be nil.
	Cache engine.Cache
	Reuse Reuse
	// Started is when the job began.
	Started time.Time
}

// Held returns why work on some pull requests has to stop, or "". A server uses it for comments that it has
// received but not yet read, such as a revocation. It may wait for them to be read.
type Held func(ctx context.Context, pulls []int) (why string, err error)

type optionsKey struct{}

// With returns a context whose steps use the given controls.
func With(ctx context.Context, o Options) context.Context {
	return context.WithValue(ctx, optionsKey{}, o)
}

// From returns the controls of ctx, or the zero Options.
func From(ctx context.Context) Options {
	o, _ := ctx.Value(optionsKey{}).(Options)
	return o
}

// Errors that End and Cancelled wrap.
var (
	ErrCancelled = errors.New("cancelled")
	ErrTimedOut  = errors.New("timed out")
)

// Signal cancels a run. Unlike a cancelled context, it also interrupts applies.
type Signal struct {
	ctx    context.Context //nolint:containedctx // used as a one-shot broadcast
	cancel context.CancelCauseFunc
}

// NewSignal returns a signal that only Cancel triggers.
func NewSignal(ctx context.Context) *Signal {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	return &Signal{ctx: ctx, cancel: cancel}
}

// Cancel triggers the signal with the message "cancelled by " + by. The first call wins.
func (s *Signal) Cancel(by string) { s.cancel(cancelledBy(by)) }

func cancelledBy(by string) error { return engine.Tell(fmt.Errorf("%w by %s", ErrCancelled, by)) }

// OnCancel calls f in a goroutine when the signal is triggered, unless stop is called first.
func (s *Signal) OnCancel(f func()) (stop func() bool) { return context.AfterFunc(s.ctx, f) }

// Cancelled returns an *engine.Told once the run has been cancelled, else nil.
func Cancelled(ctx context.Context) error {
	if s := From(ctx).Cancel; s != nil {
		return context.Cause(s.ctx)
	}
	return nil
}

// Step is one running plan or apply of a member or group.
type Step struct {
	log StepLog
	// release frees the step's context and returns why it was cancelled, if it was.
	release func() error
}

// Begin starts a step. The caller passes the returned context to the driver and
// calls End exactly once. The context of an apply ignores the cancellation of
// ctx, so that a shutdown does not interrupt it.
func Begin(ctx context.Context, phase Phase, name string) (context.Context, *Step) {
	o := From(ctx)
	timeout := o.PlanTimeout
	if phase == Apply {
		ctx, timeout = context.WithoutCancel(ctx), o.ApplyTimeout
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var stops []func() bool
	if o.Cancel != nil {
		stops = append(stops, o.Cancel.OnCancel(func() { cancel(Cancelled(ctx)) }))
	}
	if err := Cancelled(ctx); err != nil {
		cancel(err) // OnCancel is asynchronous
	}
	if phase == Apply && o.AwaitCancel != nil {
		go func(ctx context.Context) {
			if by := o.AwaitCancel(ctx, name); by != "" {
				cancel(cancelledBy(by))
			}
		}(ctx)
	}
	if timeout.After > 0 {
		c := startClock(timeout.After, func() {
			cancel(engine.Tell(fmt.Errorf("%s %w after %s; raise %s", phase, ErrTimedOut, timeout.After, timeout.Setting)))
		})
		ctx, stops = exec.OnWait(ctx, c.pause), append(stops, c.stop)
	}
	step := &Step{release: func() error {
		defer cancel(nil)
		for _, stop := range stops {
			stop()
		}
		return context.Cause(ctx)
	}}
	if o.Log != nil {
		step.log = o.Log(phase, name)
	}
	return ctx, step
}

// Line logs one line of redacted output. It is an engine.Sink.
func (s *Step) Line(text string) {
	if s.log != nil {
		s.log.Line(text)
	}
}

// End closes the step's log. It returns an *engine.Told if the step was
// cancelled or timed out. A driver may finish in spite of that, so the caller
// reports this error only if the driver failed.
func (s *Step) End() error {
	if s.log != nil {
		defer s.log.Close()
	}
	err := s.release()
	if !errors.Is(err, ErrCancelled) && !errors.Is(err, ErrTimedOut) {
		return nil
	}
	s.Line("chant: " + err.Error())
	return err
}

// Read runs a driver call that only reads. It has a plan's timeout and can be cancelled, but has no log.
func Read(ctx context.Context, read func(context.Context) error) error {
	o := From(ctx)
	o.Log = nil
	ctx, step := Begin(With(ctx, o), Plan, "")
	err := read(ctx)
	if interrupted := step.End(); err != nil && interrupted != nil {
		return interrupted
	}
	return err
}
