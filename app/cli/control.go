package cli

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/host/steplog"
)

// reportTime is how long an interrupted command may take to report, once no step runs.
const reportTime = 15 * time.Second

// Control runs a command that plans or applies, with its timeouts and plan output. When
// ctx ends, running steps are interrupted and the command gets time to report the result.
func (h *Host) Control(ctx context.Context, o RunOptions, follow FollowOptions, command func(context.Context) error) error {
	if err := o.checkControls(follow); err != nil {
		return err
	}
	inCI := h.process().env("CI") != "" && h.process().env("CI") != "false"
	steps := &stepPrinter{host: h, showPlans: o.PlanOutput == "always" || o.PlanOutput != "never" && inCI && !follow.ProgressJSON}
	signal := runctl.NewSignal(ctx)
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	stderr := h.Stderr // the command may replace h.Stderr
	defer context.AfterFunc(ctx, func() {
		signal.Cancel("a signal")
		if steps.running.Load() > 0 && !follow.ProgressJSON {
			fmt.Fprintln(stderr, "interrupted: waiting for running steps to save their state")
		}
		steps.awaitReport()
		stop()
	})()
	controlled := runctl.With(running, runctl.Options{
		Log: steps.open, Cancel: signal,
		PlanTimeout:  runctl.Timeout{After: o.PlanTimeout, Setting: "--plan-timeout"},
		ApplyTimeout: runctl.Timeout{After: o.ApplyTimeout, Setting: "--apply-timeout"},
	})
	if steps.showPlans {
		texts := steplog.NewTextPlans(ctx, nil, h.out().fault)
		defer texts.Wait()
		controlled = texts.With(controlled, func(name string) runctl.StepLog { return steps.open(runctl.Plan, name) })
	}
	return command(controlled)
}

func (o RunOptions) checkControls(follow FollowOptions) error {
	switch o.PlanOutput {
	case "", "auto", "never":
	case "always":
		if follow.ProgressJSON {
			return Misuse("--plan-output always cannot be combined with --progress-json")
		}
	default:
		return Misuse("--plan-output %q is unknown; use auto, always or never", o.PlanOutput)
	}
	if o.PlanTimeout < 0 || o.ApplyTimeout < 0 {
		return Misuse("--plan-timeout and --apply-timeout must not be negative")
	}
	return nil
}

// stepPrinter counts running steps and prints the output of plans. The output of applies is printed as progress
// instead.
type stepPrinter struct {
	host      *Host
	showPlans bool
	started   atomic.Bool
	running   atomic.Int64
	mu        sync.Mutex
}

func (p *stepPrinter) open(phase runctl.Phase, name string) runctl.StepLog {
	p.started.Store(true)
	p.running.Add(1)
	return &printedStep{printer: p, name: name, shown: p.showPlans && phase == runctl.Plan}
}

// awaitReport waits for the running steps, and then gives the command time to report. It returns at once if no step has
// started.
func (p *stepPrinter) awaitReport() {
	for p.running.Load() > 0 {
		time.Sleep(100 * time.Millisecond)
	}
	if p.started.Load() {
		time.Sleep(reportTime)
	}
}

type printedStep struct {
	printer  *stepPrinter
	name     string
	shown    bool
	redactor steplog.Redactor
}

// Line implements runctl.StepLog.
func (s *printedStep) Line(text string) {
	if !s.shown {
		return
	}
	s.printer.mu.Lock()
	defer s.printer.mu.Unlock()
	if line, shown := s.redactor.Line(text); shown {
		fmt.Fprintf(s.printer.host.Stderr, "%s: %s\n", s.name, line)
	}
}

// Close implements runctl.StepLog.
func (s *printedStep) Close() { s.printer.running.Add(-1) }
