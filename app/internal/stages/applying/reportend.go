package applying

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// conclude sets the report's final status.
func conclude(a *Apply) {
	approveRoots := updateReport(a)
	a.Message = endMessage(a, reportStops(a), approveRoots)
	a.Fresh = needsFresh(a) && !outOfRetries(a)
}

// endMessage says why an apply that started has not finished. roots are the sentences about stopped roots.
func endMessage(a *Apply, roots ...string) string {
	if needsFresh(a) && outOfRetries(a) {
		return retryLimitReason(a)
	}
	sentences := lists.Without(append([]string{a.Waits}, roots...), []string{""})
	return cmp.Or(a.Passes().Halted(), strings.Join(sentences, " "))
}

// retryLimitReason returns why automatic retries stop.
func retryLimitReason(a *Apply) string {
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
	a.Message = withCancel(a, a.Message)
	a.Report.Cancelled = a.Cancelled
	writeReport(a)
}

// withCancel starts a message with who cancelled a server's run, once.
func withCancel(a *Apply, message string) string {
	if a.Cancelled == "" {
		return message
	}
	return strings.TrimSpace(a.Cancelled + ".\n\n" + strings.TrimPrefix(message, a.Cancelled))
}

// updateReport copies the current status of each root and gate into the report. It returns the message that
// asks for the approval of waiting roots.
func updateReport(a *Apply) string {
	a.Report.Take(a.Passes())
	if status, done := report.StatusOf(a.Passes()); done {
		a.Status = status
	}
	if endsWaiting(a) {
		a.Status = report.Waiting
	}
	reportGroups(a)
	return reportGates(a)
}

// SoFar returns the current report of a running apply.
func (a *Apply) SoFar() report.Report {
	now := *a
	now.Report.Members = slices.Clone(a.Report.Members)
	now.Rounds = slices.Clone(a.Rounds)
	updateReport(&now)
	shown := &now.Report
	shown.Status = a.Status
	shown.Rounds = now.Rounds
	shown.Waves = now.Waves
	return now.Report
}

// reportGroups adds the group outcomes of all passes to the report.
func reportGroups(a *Apply) {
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

// cancel stops the roots that have not started.
func (a *Apply) cancel(reason string) {
	a.Passes().Cancel(reason)
	a.Waits = reason
	a.Report.Cancelled = reason
}

// finishedNotices returns the warnings about the states of finished roots, which the ledger stores for later notes. It
// is nil if no root has finished.
func finishedNotices(a *Apply) map[string][]string {
	finished := map[string]bool{}
	for _, m := range a.Passes().Members() {
		if m.Status == run.Applied || m.Status == run.NoChanges && a.Stops[m.Member].Cause == "" {
			finished[m.Member] = true
		}
	}
	if len(finished) == 0 {
		return nil
	}
	notices := map[string][]string{}
	for _, text := range a.Report.StateChanges {
		if member := a.Report.SubjectOf(text); member == "" || finished[member] {
			notices[member] = append(notices[member], redact.Text(text))
		}
	}
	return notices
}

// MessageWithoutStops is the message of an apply that has stopped roots, without the sentences about them.
func MessageWithoutStops(a *Apply) string {
	if a.Passes() == nil {
		return notStartedMessage(a)
	}
	return withCancel(a, endMessage(a))
}

// SoFarWithStops is [Apply.SoFar] with the cause of each root that is stopped or cancelled.
func SoFarWithStops(a *Apply) report.Report {
	now := *a
	now.Report = a.SoFar()
	reportStops(&now)
	reportCancelledSteps(&now, nil)
	return now.Report
}
