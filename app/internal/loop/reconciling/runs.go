package reconciling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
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
func (run Run) CanRetry() bool { return run.Status != RunRunning && !run.succeeded() }

func (run Run) succeeded() bool {
	return run.Apply.Report.Status == report.Applied || run.Apply.Report.Status == report.Nothing
}

// stopped reports that the run of a green commit ended with work left.
func (run Run) stopped() bool {
	return run.Status == RunEnded && !run.succeeded() && run.Apply.Report.Refusal != report.NotGreen
}

// failed reports that the run waits for a person, because a failed step may have partly run.
func (run Run) failed() bool {
	s := run.Apply.Report.Status
	return run.Status == RunEnded && !run.Apply.Fresh && (s == report.Failed || s == report.PlanFailed)
}

const (
	retryHint  = "comment `chant apply` to try again"
	notRetried = "It is not retried automatically: "
)

// Message returns the report's message, and how to retry a failed run.
func (run Run) Message() string { return run.withRetry(run.Apply.Report.Message, retryHint) }

func (run Run) withRetry(message, retry string) string {
	if !run.failed() {
		return message
	}
	message = strings.TrimSpace(message + "\n\n" + notRetried + note.Retry(run.Apply.Report, retry) + ".")
	if run.partlyUnplanned() {
		message += " If the code is at fault, merge a fix or a revert."
	}
	return message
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
func (run Run) Verdict() string { return run.status("").description }

// status ends the description of a failed run with retry, if that is not empty.
func (run Run) status(retry string) status {
	outcome, summary := run.facts(note.Input{Report: run.Apply.Total()}, retry).Status()
	return status{project.StageApply, outcome, summary}
}

// facts returns what a standing is derived from. shown is the run's note.
func (run Run) facts(shown note.Input, retry string) standing.Run {
	a := run.Apply
	facts := standing.Run{
		Report: a.Report, Shown: shown, Stops: a.Stops, Cancelled: a.Cancelled, Retry: retry, Running: run.Status == RunRunning,
		Idle: len(a.Stops) > 0 && len(a.Covering) == 0, Restarts: a.Fresh, Locked: len(a.Open) > 0, Unenforced: len(a.Policy.Refuse) > 0, Correction: a.Correction != nil,
	}
	for _, g := range applying.ClosedGates(a) {
		closed := standing.Gate{Name: g.Name, Roots: slices.Sorted(maps.Keys(g.Plan.Members))}
		if g.Kind == gates.Root {
			closed.Name = a.Policy.Env.Gate
		}
		closed.Main = closed.Name == a.Policy.Env.Gate
		facts.Gates = append(facts.Gates, closed)
	}
	return facts
}

// CallsOf returns why an apply that has ended needs a person.
func CallsOf(a *applying.Apply) standing.Calls {
	return Run{Apply: a, Status: RunEnded}.facts(note.Input{}, "").Calls()
}

// runView is the note and status of a whole apply, on every host.
func (r *Reconciler) runView(repo engine.Repo, at place, policy gating.Policy, run Run) view {
	facts, v := r.wholeRun(repo, at, policy, run)
	return v.withStanding(at, facts.Standing())
}

func (r *Reconciler) wholeRun(repo engine.Repo, at place, policy gating.Policy, run Run) (standing.Run, view) {
	v := r.reportView(repo, at, policy, run, run.Apply.Total(), note.Story{})
	facts := run.facts(v.note, r.retryAdvice(at))
	v.note.Report.Green = withoutUntouched(v.note.Report.Green, run.Apply)
	if applying.Uncounted(run.Apply) {
		v.note.Report.Message = strings.TrimSpace(v.note.Report.Message + " These counts leave out an earlier attempt; `chant why` lists its changes.")
	}
	return facts, v
}

// retryAdvice says how to run an apply again.
func (r *Reconciler) retryAdvice(at place) string {
	if r.Job != nil && !r.Job.Polled && !at.Env.InCI() { // the pipeline may have no comment job
		return "run its job again, or `chant ci run apply` at this commit"
	}
	return retryHint
}

// reportView is what a note shows of a run, without a standing.
func (r *Reconciler) reportView(repo engine.Repo, at place, policy gating.Policy, run Run, shown report.Report, s note.Story) view {
	a := run.Apply
	retry := r.retryAdvice(at)
	v := view{at: at, runID: run.ID, note: note.Input{
		Report: shown, Story: s, Forge: repo.Instance,
		RunURL: r.pageURL("runs", run.ID), LogURL: r.logURL(steplog.OfApply(repo, at.Env.Name, at.Member, a.Report.Head)),
		BaseBranch: a.Branch, ApplyOnMerge: true, NotIsolated: r.NotIsolated, Ask: a.Ask(policy), Asked: a.Asked(), Then: "Once approved, it applies automatically.",
	}}
	if retry != retryHint {
		v.note.Then = "Once approved, " + retry + "."
	}
	v.note.ReviewURL = r.ifSignIn(repo, v.note.RunURL)
	v.note.ApprovedBy = applying.ApproversByRoot(a)
	v.note.Held.Holds = record.Holds{Holds: a.Holds.Holds, Stopped: a.Stops}
	v.note.Report.Message = run.withRetry(a.NoteMessage(), retry)
	if run.Status != RunRunning {
		v.ended = a
	}
	return v
}

// withoutUntouched leaves out the merges that had nothing to approve here, unless they are all. g may be nil.
func withoutUntouched(g *report.Green, a *applying.Apply) *report.Green {
	rest := *cmp.Or(g, &report.Green{})
	rest.Merges = slices.DeleteFunc(slices.Clone(rest.Merges), func(row report.Merge) bool { return applying.Untouched(a, row.Commit) })
	if len(rest.Merges) == 0 {
		return g
	}
	return &rest
}

// ApplyStarted shows a running apply on its commit and pull requests. A failure is only
// logged, because it must not stop the apply.
func (r *Reconciler) ApplyStarted(ctx context.Context, repo engine.Repo, a *applying.Apply) {
	err := errors.Join(r.endApplyTrouble(ctx, repo, a), r.Wake(ctx, repo, a.Branch))
	if err != nil && ctx.Err() == nil {
		r.Fault(ctx, fmt.Errorf("announcing the apply of %s: %w", project.Short(a.Report.Head), err))
	}
}
