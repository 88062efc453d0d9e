package pullview

import (
	"cmp"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// View is the derived state of a pull request in one environment and project. The note, the statuses, the plan page and
// `chant explain` only render it.
type View struct {
	At        place
	Note      note.Input
	Statuses  []Status // the first one describes the state
	Policy    guards.Policy
	Plan      hosting.Plan // zero without one
	RunID     int64
	Ended     *applying.Apply // the apply that it shows, once that has ended
	Earlier   []hosting.Plan  // the plans that Plan replaced
	Included  []cover.Side    // the approved plans of the unapplied merges that Plan includes; set only with Earlier
	Done      bool            // nothing more will happen here
	Former    bool            // the pull request no longer concerns At
	Unlinked  bool            // its merge is recorded as a direct push
	Predates  bool            // its merge is older than the environment
	KeepNote  bool            // keep the note until the merge is recorded, which reads its plan
	MustNote  bool            // it gets a note although it has no plan or run
	Declined  bool            // its head is not planned
	Finalized bool            // it was shown as final before, and is not shown again
	// Standing is zero before the merge. Commit is the merge's, if it is known.
	Standing mergestatus.Standing
	Commit   string

	// The other fields are for the combined note. Message is the run's message, and Retry says how to run it again.
	Message, Retry string
	AppliedAt      time.Time
	Row            note.Row
	// Acts are what people have done to its roots since the merge, for the timeline.
	Acts []credit.Act
}

// Status is a commit status of a stage.
type Status struct{ Stage, State, Description string }

// ProgressView is a state that one line describes.
func ProgressView(at place, stage, state, description string) View {
	return View{At: at, Statuses: []Status{{stage, state, description}}, Note: note.Input{
		Marker: project.NoteMarker(at.Env.Name, at.Project), Progress: description,
		Report: report.Report{Stage: report.Stage(stage), Env: at.Env.Name, Project: at.Project},
	}}
}

// ProgressViews is ProgressView for several environments and projects.
func ProgressViews(places []place, stage, state, description string) []View {
	views := make([]View, len(places))
	for i, at := range places {
		views[i] = ProgressView(at, stage, state, description)
	}
	return views
}

// WithPlan shows a plan below the view's one line.
func (v View) WithPlan(plan hosting.Plan, in note.Input) View {
	in.Progress = v.Note.Progress
	in.LogURL = cmp.Or(v.Note.LogURL, in.LogURL)
	in.Blocked = v.Note.Blocked
	v.Plan = plan
	v.Note = in
	return v
}

// WithApply adds the apply status of an open pull request, which succeeds so that it blocks no merge.
func (v View) WithApply(description string) View {
	v.Statuses = append(v.Statuses, Status{project.StageApply, note.Success, description})
	return v
}

// Untouched reports that a note would say no more than the status. It is then only written to correct an earlier one.
func Untouched(in note.Input) bool {
	r := in.Report
	remarks := len(r.Warnings) + len(r.Selection.Unclaimed) + len(r.Selection.Indeterminate) + len(in.TrustChanged) + len(in.Ask.Absent)
	return r.Status == report.Nothing && len(r.Members) == 0 && r.Message == "" && remarks == 0
}

// IsAt reports whether the view is of an environment and project.
func (v View) IsAt(env, projectName string) bool {
	return v.At.Env.Name == env && v.At.Project == projectName
}
