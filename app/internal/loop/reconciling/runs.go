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
	"github.com/chant-bot/chant/app/internal/rules/waiting"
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
	return run.statusOf(note.Input{Report: run.Apply.Total()}, retry)
}

func (run Run) statusOf(in note.Input, retry string) status {
	a, hint := run.Apply, ""
	state, description := note.StatusOf(in, false)
	switch {
	case run.Status == RunRunning && a.Report.Status == report.Planned:
		state, description = note.Pending, "applying "+project.Short(a.Report.Head)+stoppedSoFar(in.Story.Own(in.Report))
		if len(a.Stops) > 0 && len(a.Covering) == 0 {
			description = "checking " + project.Short(a.Report.Head) + "; no root can apply yet"
		}
	case len(a.Open) > 0:
		state, description = note.Failure, "not applied: an earlier group apply was interrupted, or a state was not pushed; see the note"
	case run.failed():
		if hint = note.Retry(a.Report, retry); a.Cancelled != "" {
			description = a.Cancelled + note.PartialCounts(in.Story.Own(in.Report))
		}
	case state == note.Pending && len(a.Policy.Refuse) > 0:
		hint = closedHint
	}
	if a.Correction != nil && a.Report.Refusal == report.NotApproved {
		description, hint = "drift found: its correction waits for approval of plan "+a.Report.Digest.Short(), ""
	} else if a.Correction != nil {
		description = "drift correction: " + description
	}
	if hint != "" {
		description = note.WithHint(description, hint)
	}
	return status{project.StageApply, state, note.Description(description)}
}

// stoppedSoFar continues the status of a running apply with its failed roots. The ledger has them only when the run ends.
func stoppedSoFar(r report.Report) string {
	var roots []string
	for _, m := range r.Members {
		if m.Status == report.MemberFailed && m.Cause == "" && !m.Moved {
			roots = append(roots, m.Member)
		}
	}
	if len(roots) == 0 {
		return ""
	}
	return "; " + strings.Join(roots, ", ") + " stopped with an error"
}

// runView is the note and status of a whole apply, on every host.
func (r *Reconciler) runView(repo engine.Repo, at place, policy gating.Policy, run Run) view {
	v := r.reportView(repo, at, policy, run, run.Apply.Total(), note.Story{})
	v.note.Report.Green = withoutUntouched(v.note.Report.Green, run.Apply)
	if applying.Uncounted(run.Apply) {
		v.note.Report.Message = strings.TrimSpace(v.note.Report.Message + " These counts leave out an earlier attempt; `chant why` lists its changes.")
	}
	return v
}

func (r *Reconciler) reportView(repo engine.Repo, at place, policy gating.Policy, run Run, shown report.Report, s note.Story) view {
	a, retry, then := run.Apply, retryHint, "Once approved, it applies automatically."
	if r.Job != nil && !r.Job.Polled && !at.Env.InCI() { // the pipeline may have no comment job
		retry = "run its job again, or `chant ci run apply` at this commit"
		then = "Once approved, " + retry + "."
	}
	v := view{at: at, runID: run.ID, done: run.Status == RunEnded && run.succeeded(), note: note.Input{
		Report: shown, Story: s, Marker: project.NoteMarker(at.Env.Name, at.Member), Forge: repo.Instance,
		RunURL: r.pageURL("runs", run.ID), LogURL: r.logURL(steplog.OfApply(repo, at.Env.Name, at.Member, a.Report.Head)),
		BaseBranch: a.Branch, ApplyOnMerge: true, NotIsolated: r.NotIsolated, Ask: a.Ask(policy), Asked: a.Asked(), Then: then,
	}}
	v.upToDate = v.done
	v.note.ReviewURL = r.ifSignIn(repo, v.note.RunURL)
	v.note.ApprovedBy = applying.ApproversByRoot(a)
	v.note.Held.Holds = record.Holds{Holds: a.Holds.Holds, Stopped: a.Stops}
	v.statuses = []status{run.statusOf(v.note, retry)}
	if v.note.Report.Message = run.withRetry(a.NoteMessage(), retry); run.Status == RunRunning {
		v.note.Progress = v.statuses[0].description
	} else {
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
	err := errors.Join(r.endApplyTrouble(ctx, repo, a), r.raise(ctx, repo, BranchOf(a.Branch)))
	for _, m := range a.Merges {
		if m.PR != nil {
			err = errors.Join(err, r.raise(ctx, repo, PullOf(*m.PR)))
		}
	}
	// The notes of later environments say how far a direct push is here.
	if queue, can := r.Queue.(UnappliedRaiser); can && slices.ContainsFunc(a.Merges, record.Merge.Direct) {
		err = errors.Join(err, queue.RaiseUnapplied(ctx, repo, waiting.Earlier, waiting.Rewritten))
	}
	if err != nil && ctx.Err() == nil {
		r.Fault(ctx, fmt.Errorf("announcing the apply of %s: %w", project.Short(a.Report.Head), err))
	}
}
