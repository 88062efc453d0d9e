package deploying

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/parallel"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/run"
)

// RolloutInput configures a fan-out.
type RolloutInput struct {
	Run     *fanout.Run
	Sources map[string]digest.Digest // by component
	// Gate gates the whole rollout and WaveGate each wave; at most one is set.
	Gate, WaveGate string
	Wave           int      // the only wave to run, from 1; 0 for all
	Canary         []string // components that go first, in no group
	// StopAfterFailure starts no wave after one in which a component failed.
	StopAfterFailure bool
	// Save stores progress before the first step and after every component and wave. It may be nil.
	Save func(fanout.Record) error
}

// rollout is one RollOut call.
type rollout struct {
	*Deployment

	in RolloutInput

	composed [][]string                 // the waves, each group as one
	refused  map[string]compose.Refusal // fallback reasons
	// passed returns the question of the gate that let the current wave start. It is nil if there was no gate.
	passed func(guards.ManualGates) guards.Question
	opened guards.GateAnswer // the answer with which that gate opened

	mu        sync.Mutex // guards the fields below and the run
	result    executor.Rollout
	running   []string // components that have started
	succeeded []*executor.Task
}

// RollOut runs the pending components wave by wave. A failure blocks only its dependents.
func (d *Deployment) RollOut(ctx context.Context, in RolloutInput) (executor.Rollout, error) {
	r := &rollout{Deployment: d, in: in, refused: map[string]compose.Refusal{}, composed: in.Run.Plan.Waves}
	d.warnOnce(d.session.Scope.Warnings(in.Run.Plan.Order()))
	if in.Wave > 0 {
		if err := in.Run.LeftBefore(in.Wave); err != nil {
			return executor.Rollout{}, err
		}
	}
	if err := r.save(); err != nil {
		return executor.Rollout{}, err
	}
	var err error
	if _, due := r.nextPending(r.composed); due == nil {
		r.emit(run.Event{Type: "run-start", Waves: r.composed})
	} else {
		err = d.Deploy(ctx, func() error {
			d.prepareGates(ctx, d.session.Scope.UpstreamOf(in.Run.Plan.Order()))
			if err := r.waves(ctx); err != nil {
				return err
			}
			return r.failStaleReaders(ctx)
		})
	}
	r.result.Status = in.Run.Status(r.result.Gate != nil)
	order := in.Run.Plan.Order()
	slices.SortFunc(r.result.Results, func(a, b executor.ComponentResult) int {
		return slices.Index(order, a.Component) - slices.Index(order, b.Component)
	})
	r.emitRunDone(err)
	return r.result, err
}

func (r *rollout) waves(ctx context.Context) error {
	if err := r.compose(); err != nil {
		return err
	}
	if err := r.plans.CheckStates(ctx, r.in.Run.Plan.Order()); err != nil {
		return err
	}
	r.emit(run.Event{Type: "run-start", Waves: r.composed})
	for k, due := r.nextPending(r.composed); due != nil; k, due = r.nextPending(r.composed) {
		if err := executor.Interrupted(ctx); err != nil {
			return fmt.Errorf("stopped before wave %d: %w", k, err)
		}
		if err := r.lease.Renew(ctx); err != nil {
			return fmt.Errorf("renewing the lease of env %s: %w", r.Deployment.in.Env, err)
		}
		if open, err := r.setGate(ctx); err != nil || !open {
			return err
		}
		w, err := r.planNext(ctx)
		if err != nil {
			return fmt.Errorf("planning wave %d: %w", k, err)
		}
		r.session.Progress(fmt.Sprintf("wave %d: %s", w.number, strings.Join(w.due, ", ")))
		r.emit(run.Event{Type: "wave-start", Wave: w.number, Components: w.due})
		open, err := r.wave(ctx, w)
		r.emitWaveDone(w)
		if err != nil || !open {
			return err
		}
		if r.in.StopAfterFailure && r.in.Run.Status(false) == fanout.Fail {
			return nil
		}
	}
	return nil
}

// wave runs one wave, unless its gate is closed.
func (r *rollout) wave(ctx context.Context, w rolloutWave) (open bool, err error) {
	if r.in.WaveGate == "" {
		return true, r.run(ctx, w, nil)
	}
	return r.gatedWave(ctx, w.number, w.due)
}

// run runs a wave's groups and components at the same time. planned has their plans if a gate
// approved them.
func (r *rollout) run(ctx context.Context, w rolloutWave, planned *planning.PlanSet) error {
	var jobs []func() error
	for _, set := range w.groups {
		jobs = append(jobs, func() error { return r.runGroup(ctx, set) })
	}
	for _, name := range w.due {
		if !slices.ContainsFunc(w.groups, func(set *planning.PlanSet) bool { return set.Has(name) }) {
			jobs = append(jobs, func() error { return r.runComponent(ctx, name, planned) })
		}
	}
	var errs parallel.Errors
	parallel.Each(r.applier.Parallel(), jobs, func(start func() error) {
		if executor.Interrupted(ctx) == nil { // after an interrupt, leave the job to the next run
			errs.Add(start())
		}
	})
	if err := executor.Interrupted(ctx); err != nil {
		return fmt.Errorf("interrupted: %w", err)
	}
	return errs.First()
}

// start returns a job for one component, or for those of a group.
func (r *rollout) start(planned *planning.PlanSet, components ...string) (*job, []stepref.Ref) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var steps []stepref.Ref
	for _, name := range components {
		r.emit(run.Event{Type: "component-start", Wave: r.waveOf(name), Component: name})
		steps = append(steps, stepref.All(r.session.Components()[name])...)
	}
	r.running = lists.Union(r.running, components)
	return &job{Deployment: r.Deployment, source: r.in.Sources[components[0]], planned: planned, passed: r.passed, opened: r.opened, save: r.save, answers: map[int]guards.GateAnswer{}}, steps
}

func (r *rollout) runComponent(ctx context.Context, name string, planned *planning.PlanSet) error {
	j, refs := r.start(planned, name)
	steps, err := j.execute(ctx, refs...)
	result, complete := j.result(steps...)
	if !complete {
		r.leave(j, name)
		return err
	}
	if result.Status == fanout.Fail {
		if !slices.ContainsFunc(steps, func(s finished) bool { return s.state.Error != "" && s.state.Member == name }) {
			r.session.Progress(name + " failed: " + result.Problem())
		}
		undone, failure := j.rollBack(ctx, steps)
		result.Records, err = append(result.Records, undone...), errors.Join(err, failure)
	}
	return errors.Join(err, r.complete(ctx, result, steps...))
}

// leave marks the components of a halted job as not started, if the job changed nothing, so that a resumed run does not
// treat them as failed.
func (r *rollout) leave(j *job, components ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if j.halted && !j.applied.Load() {
		r.running = lists.Without(r.running, components)
	}
}

// complete records a component's result.
func (r *rollout) complete(ctx context.Context, result executor.ComponentResult, steps ...finished) error {
	name := result.Component
	var values map[string]digest.Value
	if result.OK {
		var err error
		if values, err = r.outputs.Public(context.WithoutCancel(ctx), name); err != nil {
			result.Fail("Check", "outputs", r.session.Words(ctx, err))
			r.session.Progress(name + " failed: " + result.Problem())
		}
	}
	r.mu.Lock()
	for _, s := range steps {
		r.session.RemoveWorktree(s.Step().RootOf())
		if result.OK && !s.IsGate() { // replace the task of any earlier plan of this root
			r.succeeded = append(slices.DeleteFunc(r.succeeded, func(t *executor.Task) bool { return t.Member() == s.Member() }), s.Task)
		}
	}
	r.in.Run.Settle(name, result.Status, values)
	r.result.Results = append(slices.DeleteFunc(r.result.Results, func(c executor.ComponentResult) bool { return c.Component == name }), result)
	r.session.Progress(name + ": " + string(result.Status))
	r.emit(run.Event{Type: "component-done", Wave: r.waveOf(name), Component: name, Status: eventOf(result.Status)})
	r.mu.Unlock()
	return r.save()
}

// fail ends a component for a reason outside its steps.
func (r *rollout) fail(ctx context.Context, name, phase, kind string, cause error) error {
	result, why := executor.ComponentResult{Component: name}, r.session.Words(ctx, cause)
	if i := slices.IndexFunc(r.result.Results, func(c executor.ComponentResult) bool { return c.Component == name }); i >= 0 {
		result = r.result.Results[i]
	}
	result.Fail(phase, kind, why)
	r.session.Progress(name + " failed: " + why)
	return r.complete(ctx, result)
}

// failStaleReaders fails the components whose remote state reads a later step changed, so that
// a resumed run applies them again.
func (r *rollout) failStaleReaders(ctx context.Context) (err error) {
	for _, t := range r.succeeded {
		stale, cause := r.session.StaleStates(ctx, t.Ref, t.Set)
		if len(stale) > 0 {
			cause = executor.InputChanged(t.Member(), stale[0])
		}
		if cause != nil {
			err = errors.Join(err, r.fail(ctx, t.Component.Name, "Check", "remote-state", cause))
		}
	}
	return err
}

// save stores the progress. A running component counts as failed, in case the process dies.
func (r *rollout) save() error {
	if r.in.Save == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	progress := r.in.Run.Record()
	progress.Failed = append(progress.Failed, r.in.Run.Due(r.running)...)
	return r.in.Save(progress)
}

// setGate checks the gate of the whole rollout. It runs before every wave, also one that a
// revocation has halted.
func (r *rollout) setGate(ctx context.Context) (open bool, err error) {
	if r.in.Gate == "" {
		return true, nil
	}
	gates, err := r.gates()
	if err != nil {
		return false, err
	}
	plan := r.in.Run.Plan
	what := fmt.Sprintf("%d components in %d waves: %s", len(plan.Order()), len(plan.Waves), strings.Join(plan.Order(), ", "))
	r.passed = func(now guards.ManualGates) guards.Question {
		return now.Question(FanOutOp, r.in.Gate, plan.Digest, what)
	}
	answer, err := r.passed(gates).Answer(ctx)
	r.opened = answer
	if err == nil && !answer.Approved {
		r.result.Gate, err = &answer, r.save()
	}
	return answer.Approved, err
}

// FanOutOp is the op of the gates of a fan-out.
const FanOutOp = "fan-out"
