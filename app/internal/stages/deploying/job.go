package deploying

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// job is the steps of one component, or of one group, on their way through the executor.
type job struct {
	*Deployment
	source digest.Digest // the hash of the component's definition and files
	// planned has the plans that were made beforehand. If it is nil, each step is planned when
	// it starts.
	planned *planning.PlanSet
	// passed returns the question to check again: the gate of the fan-out or of its wave that let this job start, if
	// any.
	passed func(guards.ManualGates) guards.Question
	opened guards.GateAnswer // the answer with which that gate opened
	save   func() error

	answers map[int]guards.GateAnswer // by index of the gate
	closed  atomic.Pointer[guards.GateAnswer]
	applied atomic.Bool // a plan with changes was started
	halted  bool        // set once that gate's approval is no longer valid
}

// finished is a step after the executor returned.
type finished struct {
	*executor.Task
	state *run.MemberState
}

// execute runs steps that belong to one component or one group, and returns them in order.
func (j *job) execute(ctx context.Context, steps ...stepref.Ref) ([]finished, error) {
	config := run.Config{Waves: [][]string{nil}, DependsOn: map[string][]string{}, Positions: map[string]project.Position{}}
	tasks := map[string]*executor.Task{}
	for _, step := range steps {
		j.log.pass(step, j.opened)
		unit := step.Unit()
		if step.IsGate() || tasks[unit.Member] != nil {
			unit.Member += "#" + strconv.Itoa(step.Index)
		} else if j.planned != nil {
			unit.Group = j.planned.Members[unit.Member].Group
		}
		tasks[unit.Member], config.Positions[unit.Member] = &executor.Task{Ref: step, Set: j.planned}, step.Position()
		config.Units, config.Waves[0] = append(config.Units, unit), lists.Union(config.Waves[0], []string{unit.Component})
		config.DependsOn[unit.Component] = step.Component.Dependencies()
	}
	state, err := run.New(config)
	if err != nil {
		return nil, err
	}
	emitted := 0
	err = (&executor.Executor{
		GatesOpen: j.gatesOpen, Admit: j.admit,
		Session: j.applier, Outputs: j.outputs, Lease: j.lease, State: &state, Tasks: tasks, Plan: j.plans.Step, Memo: j.memo(),
		Save: func(context.Context) error {
			events := run.Passes{&state}.Events(false)
			for _, e := range events[min(emitted, len(events)):] {
				if e.Phase != "" { // the rollout reports components and waves
					if t := tasks[e.Member]; t != nil {
						e.Member = t.Member()
					}
					j.emit(e)
				}
			}
			emitted = len(events)
			return j.save()
		},
	}).Run(ctx, func(ctx context.Context, tasks []*executor.Task) (rootstate.Refusal, error) {
		return j.mayStart(ctx, tasks, j.gatesOpen)
	})
	j.halted = state.Halted != ""
	var all []finished
	for _, name := range state.Order {
		j.log.end(tasks[name].Ref, state.Members[name])
		all = append(all, finished{tasks[name], state.Members[name]})
	}
	return all, err
}

// gatesOpen checks the gates in front of a step. For a rollback step, it checks only those that the component has passed.
func (j *job) gatesOpen(ctx context.Context, step stepref.Ref) (bool, error) {
	for _, g := range executor.GatesBefore(step) {
		if step.IsRollback() && !j.answers[g.Index].Approved {
			continue
		}
		answer := guards.GateAnswer{Approved: true, Reason: "a pull request environment has no gates"}
		if j.own == nil {
			gates, err := j.gates()
			if err != nil {
				return false, err
			}
			q, err := gates.Composition(g.Component, g.Step().Gate, j.source)
			if err != nil {
				return false, err
			}
			if answer, err = q.Answer(ctx); err != nil {
				return false, err
			}
		}
		j.log.pass(step, answer)
		j.answers[step.Index] = answer
		if !answer.Approved {
			j.closed.Store(&answer)
			return false, nil
		}
	}
	return true, nil
}

func (j *job) admit(ctx context.Context, t *executor.Task) error {
	if j.own != nil {
		if err := j.own.admit(ctx, j.Deployment, t); err != nil {
			return err
		}
	}
	j.session.RemoveWorktree(t.Member()) // a later plan of the same root starts from the commit
	if !t.Component.Verifies(t.Step()) {
		j.applied.Store(true)
	}
	j.log.start(ctx, t)
	return nil
}

// result sums up one component's steps. complete is false if the run was interrupted or halted first.
func (j *job) result(steps ...finished) (result executor.ComponentResult, complete bool) {
	result, complete = executor.ComponentResult{Status: fanout.OK, Gate: j.closed.Load()}, len(steps) > 0 && !j.halted
	for _, s := range steps {
		note := ""
		if answer := j.answers[s.Index]; s.IsGate() || !answer.Approved {
			note = answer.Reason
		}
		result.Add(s.state, s.Took, note)
		complete = complete && s.state.Status.Final()
	}
	return result, complete || result.Status == fanout.Fail
}

// rollBack runs a failed component's rollback phases from the last to the first, and does not
// stop at an error. They are skipped if nothing was applied, an apply may still be running,
// the run was interrupted, a gate approved only the deploy plans, or the environment is a pull
// request's.
func (j *job) rollBack(ctx context.Context, steps []finished) (records []executor.StepRecord, err error) {
	c := steps[0].Component
	wanted := j.applied.Load() && j.planned == nil && j.own == nil && executor.Interrupted(ctx) == nil
	for _, s := range slices.Backward(steps) {
		wanted = wanted && s.state.Status != run.Unknown
		if s.IsGate() || c.Verifies(s.Step()) || s.state.Status != run.Applied && s.state.Status != run.NoChanges {
			continue
		}
		why := "a " + s.state.Step + " has no rollback; what it applied stays"
		if n := s.Step().Input.Get("noRollback"); n != nil && n.Text != "" {
			why = n.Text
		}
		records = append(records, executor.StepRecord{Component: c.Name, Phase: s.state.Phase, Kind: s.state.Step, Status: executor.RollbackOptedOut, Note: why})
	}
	var undo []stepref.Ref
	for i := len(steps); i < len(c.WithRollback().Steps()); i++ {
		undo = append(undo, stepref.Ref{Component: c, Index: i})
	}
	slices.SortStableFunc(undo, func(a, b stepref.Ref) int { return b.Position()[0].First - a.Position()[0].First })
	for _, step := range undo {
		if !wanted {
			records = append(records, executor.StepRecord{Component: c.Name, Phase: step.Unit().Phase, Kind: step.Step().Kind, Status: executor.StepSkipped})
			continue
		}
		j.session.Progress(c.Name + ": rolling back: " + step.Unit().Phase)
		ran, failure := j.execute(context.WithoutCancel(ctx), step)
		result, _ := j.result(ran...)
		records, err = append(records, result.Records...), errors.Join(err, failure)
	}
	return records, err
}
