package executor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// stepEnd is how one step ended.
type stepEnd struct {
	run.Outcome
	status    report.OutcomeStatus     // within its group
	outputs   map[string]engine.Output // nil if they have to be read
	created   map[string]string        // see engine.Outcome
	progress  run.Progress
	cancelled bool
}

func (e stepEnd) describe(t *Task) string {
	switch name := t.Member(); {
	case t.group() != nil:
		return strings.TrimSuffix(name+": "+string(e.status)+": "+e.Error, ": ")
	case e.Error != "":
		return name + " failed: " + e.Error
	case e.NoChanges:
		return name + ": no changes"
	default:
		return "applied " + name
	}
}

// sameEnd gives every step of a unit the same outcome, for when no driver has reported one.
func sameEnd(unit []string, o run.Outcome) map[string]stepEnd {
	end := stepEnd{Outcome: o, status: report.OutcomeFailed}
	ends := map[string]stepEnd{}
	if o.NoChanges {
		end.status = report.OutcomeNoChanges
	}
	if !o.Unknown {
		end.progress.Rest = record.OutcomeNotStarted
	}
	for _, name := range unit {
		ends[name] = end
	}
	return ends
}

// markCancelled marks the failed steps as cancelled if stopped is the error of a cancel.
func markCancelled(ends map[string]stepEnd, stopped error) {
	for name, end := range ends {
		end.cancelled = end.Error != "" && errors.Is(stopped, runctl.ErrCancelled)
		ends[name] = end
	}
}

// newEnd makes sure that every failure has a message, and only a success has outputs.
func newEnd(o run.Outcome, status report.OutcomeStatus, values map[string]engine.Output) stepEnd {
	switch {
	case o.Unknown:
		o.Error = cmp.Or(o.Error, "the result of the apply is unknown; check the state before you run it again")
	case o.Moved:
		o.Error = cmp.Or(o.Error, "the target moved after it was planned, so nothing was applied")
	}
	if o.Error != "" || o.NotReached {
		values = nil
	}
	return stepEnd{Outcome: o, status: status, outputs: values}
}

func (ex *Executor) message(ctx context.Context, text string, fault error) string {
	if fault == nil {
		return text
	}
	if _, advice := report.SplitAdvice(text); len(advice) > 0 { // do not append to a command in the advice
		return text + "\n" + ex.Session.Words(ctx, fault)
	}
	return text + ": " + ex.Session.Words(ctx, fault)
}

func (ex *Executor) stepEnds(ctx context.Context, name string, o engine.Outcome) map[string]stepEnd {
	end := newEnd(run.Outcome{Moved: o.Moved, Unknown: o.Unknown, Error: ex.message(ctx, o.Error, o.Fault)}, "", o.Outputs)
	end.created = o.Created
	end.progress = o.Progress
	return map[string]stepEnd{name: end}
}

func (ex *Executor) memberEnds(ctx context.Context, g *planning.GroupPlan, o engine.GroupOutcome) map[string]stepEnd {
	o.Error = ex.message(ctx, o.Error, o.Fault)
	o.Members = everyMember(g, o)
	ends := map[string]stepEnd{}
	for _, m := range o.Members {
		end := newEnd(groupEnd(o, m), m.Status, m.Outputs)
		end.progress = m.Progress
		if m.Status == report.OutcomeNotStarted {
			end.progress.Rest = cmp.Or(end.progress.Rest, record.OutcomeNotStarted)
		}
		ends[m.Member] = end
	}
	return ends
}

// everyMember returns a result for each member, even one that the outcome omits.
func everyMember(g *planning.GroupPlan, o engine.GroupOutcome) []engine.MemberOutcome {
	out := make([]engine.MemberOutcome, len(g.Members))
	for i, name := range g.Members {
		out[i] = engine.MemberOutcome{Member: name, Status: report.OutcomeFailed, Error: o.Error}
		for _, m := range o.Members {
			if m.Member == name {
				out[i] = m
			}
		}
	}
	return out
}

// groupEnd returns a group member's result. An unreached member is retried only if another failed;
// otherwise a retry would end the same way.
func groupEnd(o engine.GroupOutcome, m engine.MemberOutcome) run.Outcome {
	why := m.Error
	if why == "" {
		why = o.Error
	}
	failed := slices.ContainsFunc(o.Members, func(m engine.MemberOutcome) bool {
		return m.Status == report.OutcomeFailed || m.Status == report.OutcomePartial
	})
	switch {
	case m.Status == report.OutcomeNoChanges:
		return run.Outcome{NoChanges: true}
	case o.Unknown:
		return run.Outcome{Unknown: true, Error: why}
	case m.Status == report.OutcomeApplied:
		return run.Outcome{}
	case o.Moved:
		return run.Outcome{Moved: true, Error: why}
	case m.Status == report.OutcomeNotStarted && failed:
		return run.Outcome{NotReached: true}
	case why == "":
		why = "its group stopped before it started"
	}
	return run.Outcome{Error: why}
}

// addTo stores with a root's plan which objects and outputs its apply has made.
func (e stepEnd) addTo(p engine.Planned) {
	if p.Stored == nil {
		return
	}
	p.Stored.Created = e.created
	if p.Evidence == nil || e.Error != "" {
		return
	}
	p.Stored.Outputs = map[string]string{}
	for _, planned := range p.Evidence.Outputs {
		output, exists := e.outputs[planned.Path]
		hidden := planned.Sensitive || output.Sensitive || !output.Repeats.IsAbsent()
		if exists && !hidden {
			p.Stored.Outputs[planned.Path] = terraform.OutputHash(output.Value)
		}
	}
}
