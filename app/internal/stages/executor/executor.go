// Package executor runs the steps of apply, promote, fan-out, run, pr-env and Ops. A command
// provides the steps and a [Guard]; the executor orders, applies, stores and recovers them.
//
// For each step it compares the values that the plan read with their current ones, checks the component's
// gates, and stores the step as running. It plans the step if needed, checks the lease, and asks the guard
// with fresh facts. Then it applies the saved plan and stores the outcome.
package executor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/app/internal/stages/planning/upstream"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// Task is one step to run.
type Task struct {
	stepref.Ref
	// Set has the step's saved plan. If it is nil, Executor.Plan makes one when the step starts.
	Set *planning.PlanSet
	// Read is the work of a step that changes nothing, and so has no plan to apply.
	Read func(ctx context.Context) error
	Took time.Duration

	secrets []digest.Value
}

// Executor runs the steps of one state in dependency order.
type Executor struct {
	Session *planning.Session // open for applying
	Outputs *planning.Outputs
	Lease   *lease.Lease
	State   *run.State
	Tasks   map[string]*Task // by member of State
	// Plan makes the plan of a task that has none.
	Plan func(ctx context.Context, step stepref.Ref) (*planning.PlanSet, error)
	// Save stores State. It is called before a step starts and after it ends.
	Save func(ctx context.Context) error
	// GatesOpen checks the gates in front of a step before it is planned. The step waits if one is closed.
	GatesOpen func(ctx context.Context, step stepref.Ref) (bool, error)
	// Admit is an extra check of each plan with changes, just before it is applied. An error fails the step. It may be nil.
	Admit func(ctx context.Context, t *Task) error
	// Approvers returns the people under whose approval some members apply. It may be nil.
	Approvers func(members []string) []string
	// Rounds is set if the caller plans waiting steps again, and retries after an error. Otherwise a step fails if its
	// inputs have changed or cannot be read.
	Rounds bool
	// Uncovered collects the plans that a driver made again and that need a new approval. Their steps then wait. If it
	// is nil, they fail instead.
	Uncovered map[string]*planning.Uncovered
	// Memo and Token let another process recover an interrupted group.
	Memo  recovery.Memo
	Token string

	guard Guard
	mu    sync.Mutex // guards State and what Save reads
}

// TasksOf returns a task for each member of a set.
func TasksOf(s *planning.Session, set *planning.PlanSet) map[string]*Task {
	tasks := map[string]*Task{}
	for name, m := range set.Members {
		tasks[name] = &Task{Ref: stepref.Ref{Component: s.Components()[m.Component], Index: m.Step}, Set: set}
	}
	return tasks
}

// Interrupted returns why no more steps may start: a cancel request or a shutdown.
func Interrupted(ctx context.Context) error { return cmp.Or(runctl.Cancelled(ctx), ctx.Err()) }

// runUnit runs one unit from start to end. A unit is a single step, or the steps of a group that applies together.
func (ex *Executor) runUnit(ctx context.Context, unit []string) error {
	if err := Interrupted(ctx); err != nil {
		return err
	}
	held, problem := ex.hold(ctx, unit)
	retriedByCaller := problem != nil && ex.Rounds
	if held || retriedByCaller {
		return problem
	}
	if err := ex.Lease.Live(); err != nil {
		return err
	}
	if err := ex.advance(ctx, func() error { return ex.State.Start(unit[0]) }); err != nil {
		return err
	}
	var ends map[string]stepEnd
	if start := ex.Session.Now(); problem == nil {
		ends, problem = ex.apply(ctx, unit)
		for _, name := range unit {
			ex.Tasks[name].Took = ex.Session.Now().Sub(start)
		}
	}
	if cause, ok := errors.AsType[notStartedError](problem); ok {
		return ex.takeBack(ctx, unit[0], cause.error)
	}
	// A single step at a closed gate waits. A group fails instead, because it would be planned again forever.
	if errors.Is(problem, errHalted) || errors.Is(problem, errGateClosed) && len(unit) == 1 {
		return ex.update(ctx, func() (err error) {
			for _, name := range unit {
				err = errors.Join(err, ex.State.Settle(name, run.Outcome{NotReached: true}))
			}
			return err
		})
	}
	if errors.Is(problem, errUncovered) {
		ex.Session.Progress(unit[0] + " is held: " + problem.Error())
		return ex.update(ctx, func() error { return errors.Join(ex.State.NotStarted(unit[0]), ex.State.HoldBack(unit[0], nil)) })
	}
	if problem != nil {
		ends = sameEnd(unit, run.Outcome{Error: ex.Session.Words(ctx, problem)})
		markCancelled(ends, problem)
	}
	return ex.finish(ctx, unit, ends)
}

// takeBack marks a step that changed nothing as pending again, or as waiting if its gate has closed.
func (ex *Executor) takeBack(ctx context.Context, name string, cause error) error {
	if errors.Is(cause, errGateClosed) {
		return ex.update(ctx, func() error { return errors.Join(ex.State.NotStarted(name), ex.State.HoldBack(name, nil)) })
	}
	return cmp.Or(ex.update(ctx, func() error { return ex.State.NotStarted(name) }), cause)
}

// hold keeps a unit from starting if an input of its saved plan changed or a gate is closed.
// Gates are checked every time, so that a revoked approval stops what has not started.
func (ex *Executor) hold(ctx context.Context, unit []string) (held bool, err error) {
	for _, name := range unit {
		switch moved, err := ex.changedInputs(ctx, ex.Tasks[name]); {
		case err != nil:
			return false, err
		case len(moved) > 0 && !ex.Rounds:
			return false, InputChanged(name, moved[0])
		case len(moved) > 0:
			ex.Session.Progress(name + " is held: an input moved")
			return true, ex.advance(ctx, func() error { return ex.State.Hold(name, moved) })
		case ex.Tasks[name].previewed():
			ex.Session.Progress(name + " is held: its preview is checked with the real inputs")
			return true, ex.advance(ctx, func() error { return ex.State.Hold(name, nil) })
		case ex.Tasks[name].overlaid():
			ex.Session.Progress(name + " is planned again with the outputs that were applied")
			return true, ex.advance(ctx, func() error { return ex.State.Hold(name, nil) })
		}
	}
	for _, name := range unit {
		if open, err := ex.gatesOpen(ctx, name); err != nil {
			return false, err
		} else if !open {
			return true, ex.advance(ctx, func() error { return ex.holdAtGate(name) })
		}
	}
	return false, nil
}

func (ex *Executor) gatesOpen(ctx context.Context, name string) (bool, error) {
	ex.mu.Lock()
	defer ex.mu.Unlock()
	return ex.GatesOpen(ctx, ex.Tasks[name].Ref)
}

// holdAtGate makes a step wait at a closed gate. If the step is the gate itself, it is first marked as started, so that
// the run's events show where it waits.
func (ex *Executor) holdAtGate(name string) error {
	if !ex.Tasks[name].IsGate() {
		return ex.State.Hold(name, nil)
	}
	return errors.Join(ex.State.Start(name), ex.State.Settle(name, run.Outcome{NotReached: true}))
}

// changedInputs compares the values that a saved plan read with the current ones.
func (ex *Executor) changedInputs(ctx context.Context, t *Task) (moved []run.InputRead, err error) {
	if t.Set == nil || t.IsGate() {
		return nil, nil
	}
	moved, t.secrets, err = ex.Outputs.Compare(ctx, t.Ref, t.Set.Members[t.Member()])
	if err != nil || len(moved) > 0 {
		return moved, err
	}
	return ex.Session.StaleStates(ctx, t.Ref, t.Set)
}

// InputChanged returns the error of a step whose plan read an output that has since changed, in a run that cannot plan
// it again.
func InputChanged(member string, read run.InputRead) error {
	return repository.Refusef("output %s of %s has changed since %s was planned; run this again", read.Output, read.From, member)
}

// GatesBefore returns the gates of a step's component up to and including the step.
func GatesBefore(step stepref.Ref) []stepref.Ref {
	return slices.DeleteFunc(stepref.All(step.Component), func(g stepref.Ref) bool { return !g.IsGate() || g.Index > step.Index })
}

// finish stores how each step of a unit ended.
func (ex *Executor) finish(ctx context.Context, unit []string, ends map[string]stepEnd) error {
	return ex.update(ctx, func() (err error) {
		for _, name := range unit {
			t := ex.Tasks[name]
			end := ends[name]
			if !end.NoChanges || end.outputs != nil {
				ex.Outputs.Applied(t.Ref, end.outputs)
			}
			if len(end.created)+len(end.outputs) > 0 && t.Set != nil {
				end.addTo(t.Set.Members[name].Planned)
			}
			t.noteMoves(end.outputs)
			if g := t.group(); g != nil {
				g.SetOutcomes(map[string]report.OutcomeStatus{name: end.status})
			}
			if !t.IsGate() && (t.Read == nil || end.Error != "") {
				ex.Session.Progress(end.describe(t))
			}
			ex.State.Members[name].Resources = end.resources(t)
			ex.State.Members[name].Cancelled = end.cancelled
			err = errors.Join(err, ex.State.Settle(name, end.Outcome))
		}
		return err
	})
}

// advance is like update, but changes nothing if another step has halted the run meanwhile.
func (ex *Executor) advance(ctx context.Context, change func() error) error {
	return ex.update(ctx, func() error {
		if ex.State.Halted != "" {
			return errHalted
		}
		return change()
	})
}

// update changes the state and stores it.
func (ex *Executor) update(ctx context.Context, change func() error) error {
	ex.mu.Lock()
	defer ex.mu.Unlock()
	if err := change(); err != nil {
		return err
	}
	return ex.Save(context.WithoutCancel(ctx))
}

// noteMoves narrows the outputs that the step's plan may change to those that did. applied is nil if that is not known.
func (t *Task) noteMoves(applied map[string]engine.Output) {
	if applied == nil || t.Set == nil || t.IsGate() {
		return
	}
	plan := &t.Set.Members[t.Member()].Planned
	plan.Moves = terraform.MovesMade(plan.Moves, plan.Details.Outputs, upstream.PlainValues(applied))
}

func (t *Task) group() *planning.GroupPlan {
	if t.Set == nil || t.IsGate() {
		return nil
	}
	return t.Set.GroupOf(t.Member())
}

func (t *Task) previewed() bool {
	return t.Set != nil && !t.IsGate() && t.Set.Members[t.Member()].Previewed
}

func (t *Task) overlaid() bool {
	return t.Set != nil && !t.IsGate() && planning.IsOverlaid(t.Set.Members[t.Member()])
}
