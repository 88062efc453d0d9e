package hosting

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Run is a stored apply.
type Run struct {
	ID     int64
	Saves  int64 // how often it had been saved when it was read
	Apply  *applying.Apply
	Status RunStatus
}

// RunStatus says whether a run's report is final.
type RunStatus string

// The statuses of a run.
const (
	RunRunning RunStatus = "running"
	RunEnded   RunStatus = "ended"
)

// CanRetry reports whether the run ended with changes left to apply.
func (run Run) CanRetry() bool { return run.Status != RunRunning && !HasSucceeded(run) }

// HasSucceeded reports that the run has left nothing to apply.
func HasSucceeded(run Run) bool {
	return run.Apply.Report.Status == report.Applied || run.Apply.Report.Status == report.Nothing
}

// HasStopped reports that the run of a green commit ended with work left.
func HasStopped(run Run) bool {
	return run.Status == RunEnded && !HasSucceeded(run) && run.Apply.Report.Refusal != report.NotGreen
}

// HasFailed reports that the run waits for a person, because a failed step may have partly run.
func HasFailed(run Run) bool {
	s := run.Apply.Report.Status
	return run.Status == RunEnded && !run.Apply.Fresh && (s == report.Failed || s == report.PlanFailed)
}

// The text that notes and statuses add for a failed run.
const (
	RetryHint  = "comment `chant apply` to try again"
	NotRetried = "It is not retried automatically: "
	// approveHint replaces the other hints if approving a new plan is what retries the run.
	approveHint = "approve its new plan to try again"
)

// Message returns the report's message, and how to retry a failed run.
func (run Run) Message() string { return WithRetry(run, run.Apply.Report.Message, RetryHint) }

// WithRetry adds to the message of a failed run how to retry it.
func WithRetry(run Run, message, retry string) string {
	if !HasFailed(run) {
		return message
	}
	message = strings.TrimSpace(message + "\n\n" + NotRetried + RetryStep(run, retry) + ".")
	if run.partlyUnplanned() {
		message += " If the code is at fault, merge a fix or a revert."
	}
	return message
}

// RetryStep says how to retry a failed run, and is "" for any other.
func RetryStep(run Run, retry string) string {
	if !HasFailed(run) {
		return ""
	}
	return note.Retry(run.Apply.Report, RunFacts(run, note.Input{}, retry).Retry)
}

// partlyUnplanned reports that a root failed to plan, and that the apply continued without it.
func (run Run) partlyUnplanned() bool {
	a := run.Apply
	if a.Cancelled != "" || a.Report.Green == nil || len(a.Report.Green.Cover) == 0 {
		return false
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(a.Stops)), func(s record.Stop) bool { return s.Cause == record.PlanFailed })
}

// Verdict is the run's state in one line. It omits the hint to retry, which a later run makes wrong.
func (run Run) Verdict() string { return RunCommitStatus(run, "").Summary }

// RunCommitStatus is the status of a run's commit. That of a failed one ends with retry, if that is not empty.
func RunCommitStatus(run Run, retry string) mergestatus.Status {
	outcome, summary := RunFacts(run, note.Input{Report: runview.Total(run.Apply), Ask: note.Ask{Missing: denials(run.Apply)}}, retry).Status()
	return mergestatus.Status{Outcome: outcome, Summary: summary}
}

// denials returns the policy denials at an apply's closed gates that lack a waiver, by root.
func denials(a *applying.Apply) (all []gate.Need) {
	for _, g := range applying.ClosedGates(a) {
		all = append(all, g.Missing...)
	}
	slices.SortStableFunc(all, func(x, y gate.Need) int { return strings.Compare(x.Member, y.Member) })
	return slices.DeleteFunc(all, func(n gate.Need) bool { return !n.Denied })
}

// RunFacts returns what package mergestatus needs to derive the state of a run. shown is the run's note.
func RunFacts(run Run, shown note.Input, retry string) mergestatus.Run {
	a := run.Apply
	facts := mergestatus.Run{
		Report: a.Report, Shown: shown, Stops: a.Stops, Cancelled: a.Cancelled, Retry: retry, Running: run.Status == RunRunning,
		Idle: len(a.Stops) > 0 && len(a.Covering) == 0, Restarts: a.Fresh, Locked: len(a.Open) > 0, Unenforced: len(a.Policy.Refuse) > 0, Correction: a.Correction != nil,
	}
	for _, g := range applying.ClosedGates(a) {
		closed := mergestatus.Gate{Name: g.Name, Roots: slices.Sorted(maps.Keys(g.Plan.Members))}
		if g.Kind == applygates.Root {
			closed.Name = a.Policy.Env.Gate
		}
		closed.Main = closed.Name == a.Policy.Env.Gate
		facts.Gates = append(facts.Gates, closed)
	}
	for _, n := range denials(a) {
		if n.Final() {
			facts.Denied = lists.Union(facts.Denied, []string{n.Member})
		}
	}
	if retry != "" && facts.RetriesByApproval() {
		facts.Retry = approveHint
	}
	return facts
}

// CallsOf returns, for each root of an ended apply that needs a user, the reason: a failure or a missing approval.
func CallsOf(a *applying.Apply) mergestatus.Calls {
	return RunFacts(Run{Apply: a, Status: RunEnded}, note.Input{}, "").Calls()
}

// RetryAdvice says how to run an apply again.
func (h *Host) RetryAdvice(at place) string {
	if h.Job != nil && !h.Job.Polled && !at.Env.InCI() { // the pipeline may not react to comments
		return "run its job again, or `chant ci run apply` at this commit"
	}
	return RetryHint
}
