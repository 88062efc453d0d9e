package auditing

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/record"
)

// Unfinished has the changes of a run that no apply record accounts for. The run failed, was cancelled or
// interrupted, stopped at a gate, or is still running.
type Unfinished struct {
	Env       string `json:"env"`
	Project   string `json:"member,omitempty"`
	Commit    string `json:"commit"`
	Timestamp string `json:"timestamp"` // of the start
	// Cause is empty for the apply of merges.
	Cause     string          `json:"cause,omitempty"`
	Changed   changelog.Roots `json:"changed"`
	Approvals []Approval      `json:"approvals"`
	Waivers   []Approval      `json:"waivers,omitempty"`
}

func (e *environment) checkUnfinished(ctx context.Context) error {
	for _, run := range e.runs {
		if len(run.left) == 0 {
			continue
		}
		row := Unfinished{Env: e.name, Project: e.projectName, Commit: run.Commit, Timestamp: run.Timestamp, Cause: run.Cause, Changed: run.left, Approvals: []Approval{}}
		if _, known := e.index[run.Commit]; known {
			t, err := e.newTracer(ctx, e.rewindTo(run))
			if err == nil {
				err = t.checkChanges(run.left)
			}
			if err != nil {
				return err
			}
			row.Approvals = t.approvals
			row.Waivers = t.waivers
		} else if !e.rewrites.lose(record.Apply{Commit: run.Commit, Timestamp: run.Timestamp}) {
			e.gap(run.Commit, codeOffBranch, "a run started at this commit, which is not in the history of the environment's branch; fetch that branch, or check whether it was rewritten")
		}
		e.report.Unfinished = append(e.report.Unfinished, row)
	}
	return nil
}

// rewindTo resets e.ahead to its value when a run started, and returns the apply record that the run would have
// written.
func (e *environment) rewindTo(run *loggedRun) record.Apply {
	r := record.Apply{Env: e.name, Commit: run.Commit, Base: run.Commit, Timestamp: run.Timestamp, ApprovedBy: run.left.Approvers(), Via: record.ViaMerges, Central: run.Central}
	switch run.Cause {
	case "":
		r.Base = e.baseOf(run.Commit)
	case record.ForRelease:
		r.Base = e.baseOf(run.Commit)
		r.Via = record.ViaRelease
	default:
		r.Correction = 1
	}
	clear(e.ahead)
	for _, earlier := range e.traced {
		switch {
		case earlier.Timestamp > run.Timestamp:
		case isPart(earlier) && earlier.Timestamp < run.Timestamp && e.index[earlier.Commit] < e.index[r.Base]:
			e.advance(earlier)
		case r.Correction > 0 && earlier.Commit == r.Commit:
			r.Correction = earlier.Correction + 1
		}
	}
	return r
}

// baseOf returns the commit that a run at commit started from. It is that of the next apply that was recorded or
// attempted.
func (e *environment) baseOf(commit string) string {
	env, _ := repository.ReadEnv(e.snap, e.prefix, e.name) // audit reports an error
	last := cmp.Or(env.Attempt, &record.Attempt{})
	for _, r := range append(slices.Clip(e.traced), record.Apply{Commit: last.Commit, Base: last.Base}) {
		if at, known := e.index[r.Commit]; known && at <= e.index[commit] && e.index[commit] < e.index[r.Base] {
			return r.Base
		}
	}
	return e.line[len(e.line)-1].SHA
}
