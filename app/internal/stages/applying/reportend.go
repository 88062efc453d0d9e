package applying

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// conclude sets the report's final status.
func (a *Apply) conclude() {
	approveRoots := a.updateReport()
	a.Message = a.endMessage(a.reportStops(), approveRoots)
	a.Fresh = a.needsFresh() && !a.outOfRetries()
}

// endMessage says why an apply that started has not finished. roots are the sentences about stopped roots.
func (a *Apply) endMessage(roots ...string) string {
	if a.needsFresh() && a.outOfRetries() {
		return a.retryLimitReason()
	}
	sentences := lists.Without(append([]string{a.Waits}, roots...), []string{""})
	return cmp.Or(a.Passes().Halted(), strings.Join(sentences, " "))
}

// retryLimitReason returns why automatic retries stop.
func (a *Apply) retryLimitReason() string {
	var why []string
	passes := a.Passes()
	for _, name := range a.State.Order {
		if passes.Member(name).Status == run.Unknown {
			why = append(why, fmt.Sprintf("the outcome of the apply of %s is unknown", name))
		}
	}
	if halted := passes.Halted(); halted != "" {
		why = append(why, halted)
	}
	return fmt.Sprintf("stopped after %d consecutive applies: %s. Comment `chant apply`, or run this again, to start over",
		a.Again+1, strings.Join(why, "; "))
}

// MarkCancelled puts the reason first in the message of an incomplete apply, and prevents an automatic retry.
func MarkCancelled(a *Apply, cancelled error) {
	incomplete := a.Fresh || a.Status == report.Failed || a.Status == report.PlanFailed
	if cancelled == nil || !incomplete {
		return
	}
	if a.Fresh {
		a.Fresh = false
		a.Status = report.Failed
	}
	a.Cancelled = cancelled.Error()
	a.Message = a.withCancel(a.Message)
	a.Report.Cancelled = a.Cancelled
	writeReport(a)
}

// withCancel starts a message with who cancelled a server's run, once.
func (a *Apply) withCancel(message string) string {
	if a.Cancelled == "" {
		return message
	}
	return strings.TrimSpace(a.Cancelled + ".\n\n" + strings.TrimPrefix(message, a.Cancelled))
}

// updateReport copies the current status of each member and gate into the report. It returns the message that
// asks for the approval of waiting roots.
func (a *Apply) updateReport() string {
	a.Report.Take(a.Passes())
	if status, done := report.StatusOf(a.Passes()); done {
		a.Status = status
	}
	if a.endsWaiting() {
		a.Status = report.Waiting
	}
	a.reportGroups()
	return a.reportGates()
}

// SoFar returns the current report of a running apply.
func (a *Apply) SoFar() report.Report {
	now := *a
	now.Report.Members = slices.Clone(a.Report.Members)
	now.Rounds = slices.Clone(a.Rounds)
	now.updateReport()
	shown := &now.Report
	shown.Status = a.Status
	shown.Rounds = now.Rounds
	shown.Waves = now.Waves
	return now.Report
}

// reportGroups adds the group outcomes of all passes to the report.
func (a *Apply) reportGroups() {
	a.Report.Groups = nil
	for _, p := range a.AllPasses() {
		if p.Set == nil {
			continue
		}
		for _, g := range p.Set.Groups {
			row := g.Row()
			for _, name := range g.Members {
				m := p.State.Members[name]
				switch ended := g.Ended[name]; {
				case ended != "":
					row.Outcome = append(row.Outcome, report.Outcome{Member: name, Status: ended})
				case m != nil && m.Status.Final() || p.State.Halted != "":
					row.Outcome = append(row.Outcome, report.Outcome{Member: name, Status: report.OutcomeNotStarted})
				}
			}
			a.Report.Groups = append(a.Report.Groups, row)
		}
	}
}

// AllWarnings returns the warnings of the apply and of the plans of all its passes, each once.
func (a *Apply) AllWarnings() []string {
	all := lists.Union(slices.Clone(a.Warnings), a.Report.Warnings)
	for i, p := range a.AllPasses() {
		if p.Set == nil {
			continue
		}
		// A warning about a plan on mocks or stand-ins would seem to be about the real plan that replaced it.
		details := p.Set.Details()
		maps.DeleteFunc(details, func(name string, _ report.Details) bool {
			return len(p.Set.Members[name].Unknown) > 0 && slices.ContainsFunc(a.Later[i:], func(later *Pass) bool { return later.Set != nil && later.Set.Members[name] != nil })
		})
		all = lists.Union(all, slices.Concat(p.Set.Warnings, report.Problems(details)))
	}
	return all
}

// cancel stops the members that have not started.
func (a *Apply) cancel(reason string) {
	a.Passes().Cancel(reason)
	a.Waits = reason
	a.Report.Cancelled = reason
}
