package executor

import (
	"cmp"
	"context"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// loadCommand returns a savedPlan that runs a command step. A command stores no result, so after a crash it has to run
// again.
func (ex *Executor) loadCommand(unit []string) savedPlan {
	t := ex.Tasks[unit[0]]
	return savedPlan{
		name: t.Member(), title: t.Member(), prefix: t.Member(), done: func() {},
		apply: func(ctx context.Context, ready func() error, sink engine.Sink) (map[string]stepEnd, error) {
			var end run.Outcome
			if err := ex.sessionFor(t.Member()).RunCommand(ctx, ex.Outputs, t.Ref, t.Step(), ready, sink); err != nil {
				end.Error = ex.Session.Words(ctx, err)
			}
			return sameEnd(unit, end), nil
		},
		recover: func(context.Context) (map[string]stepEnd, bool, error) {
			return sameEnd(unit, run.Outcome{Unknown: true, Error: "the command was interrupted, and has to run again"}), true, nil
		},
	}
}

// onFailure runs the onFailure commands of a step whose apply has failed, and returns their errors
// to append to its own. Their code is part of the step's source. The step still counts as running,
// so its approval is checked again for each.
func (ex *Executor) onFailure(ctx context.Context, member string, end run.Outcome) (problems string) {
	t := ex.Tasks[member]
	commands := ex.Session.OnFailure(t.Ref)
	if len(commands) == 0 || end.Error == "" || end.Unknown || end.Moved || t.Set.Nothing()[t.Member()] {
		return ""
	}
	name := t.Member() + "-on-failure"
	ctx = context.WithoutCancel(ctx) // a stopping server waits for the whole step
	ex.Session.Progress("running " + name)
	stepCtx, log := runctl.Begin(ctx, runctl.Apply, name)
	defer func() { _ = log.End() }() // a cancelled or timed-out command already reports that in its own error
	for _, step := range commands {
		refused := Interrupted(ctx)
		err := ex.sessionFor(t.Member()).RunCommand(stepCtx, ex.Outputs, t.Ref, step, func() error {
			refused = cmp.Or(refused, ex.ready(ctx, []string{member}))
			return refused
		}, ex.sink(log, name))
		if refused != nil {
			return report.WithAdvice(problems, "onFailure was skipped, because the run was stopped. Check what it would have done.")
		}
		if err != nil {
			problems = report.WithAdvice(problems+"\n\nonFailure failed too: "+ex.Session.Words(ctx, err), "Check what the failed onFailure command left undone.")
		}
	}
	return problems
}
