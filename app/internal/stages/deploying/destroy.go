package deploying

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/pullenv"
	"github.com/chant-bot/chant/engine/run"
)

// PullEnvEnd is the result of destroying an environment, by component.
type PullEnvEnd struct {
	Env       string       `json:"env"`
	PR        int          `json:"pr"`
	Destroyed []string     `json:"destroyed"`
	Failed    []EndFailure `json:"failed"`
	Blocked   []string     `json:"blocked"` // a dependent still exists
}

// EndFailure is a component that could not be destroyed.
type EndFailure struct {
	Component string `json:"component"`
	Error     string `json:"error"`
}

// Left returns the remaining components, sorted.
func (e PullEnvEnd) Left() []string {
	left := slices.Clone(e.Blocked)
	for _, f := range e.Failed {
		left = append(left, f.Component)
	}
	slices.Sort(left)
	return left
}

// teardown is one DestroyPullEnv call.
type teardown struct {
	*stage.Stage

	in     PullEnvInput
	lease  *lease.Lease
	states map[string][]deployedState // by component
	made   map[[2]string]*Deployment  // by head and base
	apart  []project.Root             // the declared roots, whose states must not be touched
	result PullEnvEnd
}

// deployedState is a state that may have resources, with the steps that applied it or the error
// from loading them.
type deployedState struct {
	pullenv.Entry

	steps    []stepref.Ref
	unopened string
}

// step returns the index of the root's step in its component, or -1.
func (s deployedState) step() int {
	return slices.IndexFunc(s.steps, func(step stepref.Ref) bool { return !step.IsGate() && step.Member() == s.Root })
}

// DestroyPullEnv destroys every state that the ledger lists, dependents first, from the commits
// that last applied it. It needs no Head, since the branch may be deleted. States declared at
// BaseTip are protected.
func DestroyPullEnv(ctx context.Context, st *stage.Stage, in PullEnvInput) (PullEnvEnd, error) {
	name := pullenv.Name(in.Number)
	e := &teardown{
		Stage: st, in: in, states: map[string][]deployedState{}, made: map[[2]string]*Deployment{},
		result: PullEnvEnd{Env: name, PR: in.Number, Destroyed: []string{}, Failed: []EndFailure{}, Blocked: []string{}},
	}
	if err := ownCredentials(ctx, st, in.Client, name); err != nil {
		return e.result, err
	}
	err := st.WithLease(ctx, in.Client, name, in.Project, func(held *lease.Lease) error {
		e.lease = held
		return e.run(ctx)
	})
	status := run.OK
	if err != nil || len(e.result.Left()) > 0 {
		status = run.EventFailed
	}
	e.emit(run.Event{Type: "run-done", Status: status})
	return e.result, err
}

func (e *teardown) emit(event run.Event) {
	if e.in.Follow != nil {
		e.in.Follow(event)
	}
}

func (e *teardown) run(ctx context.Context) error {
	declared, err := e.in.declaredAtBase(ctx)
	if err != nil {
		return err
	}
	e.apart = declaredRoots(declared)
	entries, skipped, err := readPullEnv(ctx, e.in)
	if err != nil {
		return err
	}
	order, dependsOn, err := e.order(ctx, pullenv.Standing(entries))
	if err != nil {
		return err
	}
	e.emit(run.Event{Type: "run-start", Waves: slices.Collect(slices.Chunk(order, 1))})
	left := map[string]bool{}
	for i, name := range order {
		done := run.Event{Type: "component-done", Wave: i + 1, Component: name, Status: run.EventFailed}
		if err := executor.Interrupted(ctx); err != nil {
			return fmt.Errorf("stopped before %s: %w", name, err)
		}
		if needed(left, dependsOn, name) {
			left[name] = true
			e.result.Blocked = append(e.result.Blocked, name)
			e.emit(done)
			continue
		}
		e.emit(run.Event{Type: "component-start", Wave: i + 1, Component: name})
		if err := e.destroyComponent(ctx, name); err != nil {
			left[name] = true
			e.result.Failed = append(e.result.Failed, EndFailure{Component: name, Error: err.Error()})
			e.emit(done)
			continue
		}
		e.result.Destroyed = append(e.result.Destroyed, name)
		done.Status = run.OK
		e.emit(done)
	}
	if skipped > 0 {
		return repository.Refusef("%d ledger lines about env %s are unreadable and may list remaining resources; run this with a newer version", skipped, e.result.Env)
	}
	return nil
}

// order returns the components in destroy order, with their dependencies. For missing commits it
// uses the dependencies in the ledger.
func (e *teardown) order(ctx context.Context, deployed []pullenv.Entry) (order []string, dependsOn map[string][]string, err error) {
	dependsOn = map[string][]string{}
	for _, entry := range deployed {
		deps := entry.DependsOn
		state := deployedState{Entry: entry}
		c, err := e.componentOf(ctx, entry)
		switch {
		case ctx.Err() != nil:
			return nil, nil, fmt.Errorf("stopped before destroying anything: %w", ctx.Err())
		case err != nil:
			state.unopened = e.Words(ctx, err)
		default:
			state.steps, deps = stepref.All(c), append(deps, c.Dependencies()...)
		}
		e.states[entry.Component] = append(e.states[entry.Component], state)
		dependsOn[entry.Component] = append(dependsOn[entry.Component], deps...)
	}
	for _, states := range e.states { // if a state failed to load, take its step from one that did
		known := slices.IndexFunc(states, func(s deployedState) bool { return s.unopened == "" })
		for i := range states {
			if states[i].unopened != "" && known >= 0 {
				states[i].steps = states[known].steps
			}
		}
	}
	if order, err = pullenv.LastFirst(dependsOn); err != nil {
		return nil, nil, &repository.Refusal{Message: err.Error()}
	}
	return order, dependsOn, nil
}

// needed reports whether a remaining component depends on this one.
func needed(left map[string]bool, dependsOn map[string][]string, name string) bool {
	for other := range left {
		if slices.Contains(dependsOn[other], name) {
			return true
		}
	}
	return false
}

// deployment opens the pull request's environment at the commits from which a ledger entry was applied.
func (e *teardown) deployment(ctx context.Context, entry pullenv.Entry) (*Deployment, error) {
	key := [2]string{entry.Head, entry.Base}
	if d := e.made[key]; d != nil {
		return d, nil
	}
	in := e.in
	in.Head, in.BaseTip, in.Dir = entry.Head, entry.Base, filepath.Join(e.in.Dir, fmt.Sprintf("made-%d", len(e.made)))
	d, err := openPullEnv(ctx, e.Stage, in)
	switch {
	case errors.Is(err, git.ErrUnknownRevision):
		return nil, repository.Refusef("destroying %s needs the merge of %s into %s, but one of these commits is missing; fetch both", entry.Component, entry.Head, entry.Base)
	case err != nil:
		return nil, err
	}
	d.own.Destroy, d.own.Protected = true, append(d.own.Protected, e.apart...)
	if err := d.begin(ctx, e.lease); err != nil {
		return nil, err
	}
	e.made[key] = d
	return d, nil
}

func (e *teardown) componentOf(ctx context.Context, entry pullenv.Entry) (*project.Component, error) {
	d, err := e.deployment(ctx, entry)
	if err != nil {
		return nil, err
	}
	c := d.session.Components()[entry.Component]
	if c == nil {
		return nil, repository.Refusef("the ledger says that component %s was applied to %s from %s, which does not declare it", entry.Component, e.result.Env, project.Short(entry.Head))
	}
	return c, nil
}

// destroyComponent destroys a component's states in reverse step order. A failure preserves those
// of earlier steps.
func (e *teardown) destroyComponent(ctx context.Context, name string) error {
	states := e.states[name]
	slices.SortStableFunc(states, func(a, b deployedState) int { return b.step() - a.step() })
	var why []string
	remaining := -1 // the last step whose state remains
	for _, s := range states {
		switch {
		case s.unopened != "":
			remaining, why = max(remaining, s.step()), append(why, s.unopened)
			continue
		case s.step() < 0:
			why = append(why, fmt.Sprintf("the ledger says that component %s applied root %s, which none of its steps does", name, s.Root))
			continue
		case s.step() < remaining:
			why = append(why, fmt.Sprintf("root %s remains, because a later step of %s was not destroyed", s.Root, name))
			continue
		}
		err := e.destroyState(ctx, s.Entry, s.steps[s.step()])
		if err == nil {
			s.Ended = true
			err = writePullEnv(ctx, e.Stage, e.in, s.Entry)
		}
		if err != nil {
			remaining, why = max(remaining, s.step()), append(why, e.Words(ctx, err))
		}
	}
	if len(why) > 0 {
		return errors.New(strings.Join(slices.Compact(why), "; "))
	}
	return nil
}

// destroyState plans and applies the destruction of one state.
func (e *teardown) destroyState(ctx context.Context, entry pullenv.Entry, step stepref.Ref) error {
	d, err := e.deployment(ctx, entry)
	if err != nil {
		return err
	}
	set, err := d.plans.Step(ctx, step)
	if err != nil {
		return err
	}
	defer d.session.RemoveWorktree(entry.Root)
	switch state, err := stateOf(&executor.Task{Ref: step, Set: set}); {
	case err != nil:
		return err
	case state != entry.State:
		return repository.Refusef("the state of root %s is not where it was when %s was applied; run this with the settings of that time", entry.Root, project.Short(entry.Head))
	}
	d.session.Progress("destroying " + entry.Root)
	// A destroy needs no resume record, because the ledger lists the states that are left.
	j := &job{Deployment: d, planned: set, save: func() error { return nil }, answers: map[int]guards.GateAnswer{}}
	steps, err := j.execute(ctx, step)
	if result, _ := j.result(steps...); err == nil && !result.OK {
		return &repository.Refusal{Message: result.Problem()}
	}
	return err
}
