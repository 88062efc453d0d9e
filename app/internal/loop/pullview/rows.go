package pullview

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// isDeclared reports whether the view is of a declared environment. It is false for a former one, and for the placeholder
// that is shown while the declaration is missing or cannot be read.
func (v View) isDeclared() bool { return v.At.Env.DeclaredAt != "" && !v.Former }

// FormOf returns whether a pull request's notes and statuses are combined for all environments. Without a declaration, it
// keeps the stored form.
func FormOf(views []View, before []PullState) project.Combined {
	if i := slices.IndexFunc(views, View.isDeclared); i >= 0 {
		return views[i].At.Env.Combined
	}
	if len(before) > 0 {
		return before[0].Combined
	}
	return project.Combined{}
}

// IsSettled reports whether a view only repeats a result that was already shown, and whose plan or run is now deleted.
func (v View) IsSettled(before []PullState) bool {
	last, found := StateAt(before, v.At.Env.Name, v.At.Project)
	hasContent := v.Plan.ID != 0 || v.RunID != 0 || v.MustNote
	if hasContent || !v.Done {
		return false
	}
	if !found {
		return true
	}
	return last.Done && (last.PlanID == 0 || !v.Standing.State.Final())
}

// WithRow adds the view's row in the table of a combined note. A final result keeps the text that it was shown with.
func (v View) WithRow(before []PullState) View {
	last, found := StateAt(before, v.At.Env.Name, v.At.Project)
	v.Row = note.RowOf(v.rowNote(), v.phase())
	v.Row.After = strings.Join(v.At.Env.After, " ")
	if !v.isDeclared() {
		v.Row.After = last.Row.After
	}
	samePhase := last.Row.Phase == v.Row.Phase
	repeats := v.IsSettled(before) && samePhase
	storedSaysMore := !last.RowInferred || !samePhase
	if found && (v.Finalized || repeats) && storedSaysMore {
		v.Row = last.Row
	}
	return v
}

// phase returns the phase of the view's row, or "" if that follows from the plan of an open pull request.
func (v View) phase() note.Phase {
	switch s := v.Standing; {
	case s.State == mergestatus.Waiting:
		return v.waitingPhase()
	case s.UpToDate() && (s.Summary == NothingToApply || v.Note.Report.Status == report.Nothing):
		return note.PhaseUnchanged
	case s.UpToDate():
		return note.PhaseApplied
	case s.State == mergestatus.Superseded:
		return note.PhaseSuperseded
	case v.Done:
		return note.PhaseEnded
	case v.Note.Progress == "" || len(v.Statuses) == 0 || v.Statuses[0].Stage != project.StagePlan:
		return ""
	case v.Statuses[0].State == note.Success:
		return note.PhaseUnchanged
	case v.Declined || v.Statuses[0].State == note.Failure:
		return note.PhaseHeld
	}
	return ""
}

func (v View) waitingPhase() note.Phase {
	s := v.Standing
	r := v.Note.Report
	others := v.Note.Story.OnlyBlocked && s.Reported
	switch s.Reason {
	case mergestatus.ReasonFailed:
		if !others && s.Outcome == note.Failure && !note.Cancelled(r) {
			return note.PhaseFailed
		}
	case mergestatus.ReasonApproval:
		if !others {
			return note.PhaseApproval
		}
	case mergestatus.ReasonApplying:
		return note.PhaseApplying
	case mergestatus.ReasonEarlier:
		return note.PhaseBehind
	case mergestatus.ReasonRecording, mergestatus.ReasonChecks, mergestatus.ReasonLease, mergestatus.ReasonInJob:
		if s.Outcome != note.Failure {
			return note.PhasePending
		}
	default:
	}
	return note.PhaseHeld
}

// Resumable reports whether the merge's own roots have failed or were cancelled, and wait for a retry.
func (v View) Resumable() bool {
	others := v.Note.Story.OnlyBlocked && v.Standing.Reported
	return v.Standing.Reason == mergestatus.ReasonFailed && v.Standing.Next == mergestatus.NextRetry && !others
}

// rowNote returns the view's note without the parts that a combined note shows elsewhere.
func (v View) rowNote() note.Input {
	in := v.Note
	if v.Standing.State != "" {
		in.At = v.AppliedAt
		in.Blocked = v.Standing.Details
	}
	if v.RunID != 0 {
		in.Report.Message = v.Message
	}
	if v.Standing.State == mergestatus.Superseded { // its plan will not apply
		in.Report = report.Report{Stage: report.Apply, Env: v.At.Env.Name, Project: v.At.Project}
		in.Story.Inherited = nil
	}
	return in
}

func (v View) step() string {
	switch next := v.Standing.Next; {
	case v.At.Env.InCI() && !v.Done:
		return "See the note of its CI job."
	case v.Retry == "" || v.Note.Progress != "" || next != mergestatus.NextRetry && next != mergestatus.NextApprove:
		return ""
	case note.Cancelled(v.Note.Report):
		return sentence(v.Retry)
	}
	return sentence(v.Retry + ", or merge a fix")
}

func sentence(words string) string { return strings.ToUpper(words[:1]) + words[1:] + "." }

// Shown returns the views that have a row: each environment and project once, without those that the pull request no
// longer concerns.
func Shown(views []View, before []PullState) (shown []View) {
	current := slices.ContainsFunc(views, func(v View) bool { return !v.Former })
	declared := slices.ContainsFunc(views, View.isDeclared)
	for _, v := range views {
		last, found := StateAt(before, v.At.Env.Name, v.At.Project)
		switch {
		case v.Former && current && v.Standing.State == "":
		case !v.Former && declared && !v.isDeclared():
		case v.Finalized && (!found || last.Former):
		case slices.ContainsFunc(shown, func(other View) bool { return other.IsAt(v.At.Env.Name, v.At.Project) }):
		default:
			shown = append(shown, v)
		}
	}
	return shown
}

// Results returns the stored states of the environments in which a merged pull request has finished, and that have no
// view.
func Results(views []View, before []PullState) []PullState {
	return slices.DeleteFunc(slices.Clone(before), func(s PullState) bool {
		return !isFinal(s) || slices.ContainsFunc(views, func(v View) bool { return v.IsAt(s.Env, s.Project) })
	})
}

// Places returns the sections of a combined note. The views must have their rows.
func Places(views []View, before []PullState) (places []note.Place) {
	for _, s := range Results(views, before) {
		places = append(places, rowOnly(s.Env, s.Project, s.Row))
	}
	for _, v := range Shown(views, before) {
		at := note.Place{Input: v.rowNote(), Row: v.Row}
		if v.At.Env.InCI() || v.Finalized && v.phase() != v.Row.Phase {
			at = rowOnly(v.At.Env.Name, v.At.Project, v.Row)
		}
		at.Step = v.step()
		places = append(places, at)
	}
	return places
}

func rowOnly(env, projectName string, row note.Row) note.Place {
	return note.Place{Row: row, Input: note.Input{Progress: string(row.Phase), Report: report.Report{Env: env, Project: projectName}}}
}
