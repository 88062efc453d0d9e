package executor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/run"
)

// savedPlan is the plan of a step or a group, bound to its driver.
type savedPlan struct {
	// name identifies its log and its worktree; title and prefix are for progress lines.
	name, title, prefix string
	// members is set for a group.
	members []string

	apply   func(ctx context.Context, ready func() error, sink engine.Sink) (map[string]stepEnd, error)
	recover func(ctx context.Context) (ends map[string]stepEnd, found bool, err error)
	// done releases its credentials. It is set even if loading fails.
	done func()
}

// sessionFor returns a session whose OIDC tokens name the unit's plan and its approvers.
func (ex *Executor) sessionFor(unit ...string) *planning.Session {
	if ex.Approvers == nil {
		return ex.Session
	}
	ex.mu.Lock()
	defer ex.mu.Unlock()
	return ex.Session.Approved(ex.Tasks[unit[0]].Set.Document.Digest, ex.Approvers(unit))
}

func (ex *Executor) load(ctx context.Context, unit []string) (savedPlan, error) {
	t := ex.Tasks[unit[0]]
	if g := t.group(); g != nil {
		return ex.loadGroup(ctx, g)
	}
	if t.Step().IsCommand() {
		return ex.loadCommand(unit), nil
	}
	driver, plan, done, err := ex.sessionFor(unit...).SavedPlan(ctx, t.Ref, t.Set)
	plan.Target.Secrets = t.secrets
	plan.Target.Accept = func(again engine.Planned) error { return ex.accept(t, again) }
	return savedPlan{
		name: t.Member(), title: t.Member(), prefix: t.Member(), done: done,
		apply: func(ctx context.Context, ready func() error, sink engine.Sink) (map[string]stepEnd, error) {
			plan.Target.Ready = ready
			outcome, err := driver.Apply(ctx, plan, sink)
			return ex.stepEnds(ctx, unit[0], outcome), err
		},
		recover: func(ctx context.Context) (map[string]stepEnd, bool, error) {
			outcome, found, err := driver.Recover(ctx, plan)
			return ex.stepEnds(ctx, unit[0], outcome), found, err
		},
	}, err
}

func (ex *Executor) loadGroup(ctx context.Context, g *planning.GroupPlan) (savedPlan, error) {
	grouper, plan, done, err := ex.sessionFor(g.Members...).SavedGroup(ctx, g)
	if err != nil {
		return savedPlan{done: done}, err
	}
	for i, name := range g.Members {
		plan.Target.Members[i].Target.Secrets = ex.Tasks[name].secrets
	}
	memo := ex.Memo
	memo.Plan = g
	return savedPlan{
		name: g.Name(), title: g.String(), prefix: g.Name(), members: g.Members, done: done,
		apply: func(ctx context.Context, ready func() error, sink engine.Sink) (map[string]stepEnd, error) {
			plan.Target.Ready = ready
			outcome, err := grouper.ApplyGroup(ctx, plan, sink)
			return ex.memberEnds(ctx, g, outcome), err
		},
		recover: func(ctx context.Context) (map[string]stepEnd, bool, error) {
			outcome, found, err := grouper.RecoverGroup(ctx, plan)
			return ex.memberEnds(ctx, g, outcome), found, err
		},
	}, recovery.Track(ctx, ex.Session, memo, ex.Token, &plan.Target)
}

// hasChanges plans a unit if it has no plan yet, and reports whether there is anything to apply.
func (ex *Executor) hasChanges(ctx context.Context, unit []string) (changes bool, err error) {
	t := ex.Tasks[unit[0]]
	if t.IsGate() {
		return false, nil
	}
	if t.Read != nil {
		return false, t.Read(ctx)
	}
	if t.Set == nil {
		t.Set, err = ex.Plan(ctx, t.Ref)
		if err != nil {
			return false, err
		}
		_, t.secrets, err = ex.Outputs.Compare(ctx, t.Ref, t.Set.Members[t.Member()])
		if err != nil {
			return false, err
		}
	}
	nothing := t.Set.Nothing()
	return slices.ContainsFunc(unit, func(name string) bool { return !nothing[ex.Tasks[name].Member()] }), nil
}

// apply applies exactly the saved plan of a running unit.
func (ex *Executor) apply(ctx context.Context, unit []string) (map[string]stepEnd, error) {
	if changes, err := ex.hasChanges(ctx, unit); err != nil || !changes {
		if g := ex.Tasks[unit[0]].group(); g != nil {
			ex.Session.Progress(g.String() + ": no changes")
		}
		return sameEnd(unit, run.Outcome{NoChanges: true}), err
	}
	if !ex.Rounds { // check first: loading the plan requests the apply credentials
		if err := ex.ready(ctx, unit); err != nil {
			return nil, err
		}
	}
	if ex.Admit != nil {
		for _, name := range unit {
			if err := ex.Admit(ctx, ex.Tasks[name]); err != nil {
				return nil, err
			}
		}
	}
	var ends map[string]stepEnd
	err := runctl.Retry(ctx, func() (err error) { ends, err = ex.applySaved(ctx, unit); return err })
	if ex.Rounds && ctx.Err() != nil && errors.Is(err, ctx.Err()) { // a shutdown: the step is retried after the restart
		return nil, notStartedError{err}
	}
	return ends, err
}

// applySaved loads a unit's plan into a fresh checkout and applies it. After an error, nothing has started.
func (ex *Executor) applySaved(ctx context.Context, unit []string) (map[string]stepEnd, error) {
	plan, err := ex.load(ctx, unit)
	defer plan.done()
	if err != nil {
		_, forUser := errors.AsType[*engine.Told](err)
		mayBeTemporary := !forUser || ctx.Err() != nil
		if ex.Rounds && mayBeTemporary {
			return nil, notStartedError{err}
		}
		return nil, err
	}
	ex.Session.Progress("applying " + plan.title)
	var lost error
	stepCtx, step := runctl.Begin(ctx, runctl.Apply, plan.name)
	ends, err := plan.apply(stepCtx, func() error { lost = ex.ready(ctx, unit); return lost }, ex.sink(step, plan.prefix, plan.members...))
	interrupted := step.End()
	if lost != nil {
		return nil, lost
	}
	if !slices.ContainsFunc(unit, func(name string) bool { return ends[name].Unknown }) {
		ex.Session.RemoveWorktree(plan.name) // after an unknown outcome, a process may still be using it
	}
	if err != nil {
		return nil, cmp.Or(interrupted, err)
	}
	for name, end := range ends {
		if interrupted != nil && end.Error != "" && !strings.Contains(end.Error, interrupted.Error()) {
			end.Error = interrupted.Error() + ": " + end.Error
		}
		end.Error += ex.onFailure(ctx, name, end.Outcome)
		ends[name] = end
	}
	markCancelled(ends, interrupted)
	return ends, nil
}

// sink sends a step's output to its log and to the user. A line that names one of members needs no prefix.
func (ex *Executor) sink(step *runctl.Step, prefix string, members ...string) engine.Sink {
	return func(line string) {
		step.Line(line)
		if name, _, _ := strings.Cut(line, ": "); !slices.Contains(members, name) {
			line = prefix + ": " + line
		}
		ex.Session.Progress(line)
	}
}
