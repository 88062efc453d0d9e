package pullview

import (
	"cmp"
	"errors"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// WithStanding sets a merge's state as the view's status and the first line of its note.
func (v View) WithStanding(at place, s mergestatus.Standing) View {
	if s.State == mergestatus.LeftOut { // drop the run's report, which would say "applied"
		v = View{RunID: v.RunID}
	}
	line := ProgressView(at, project.StageApply, s.Outcome, s.Summary)
	if v.Note.Report.Stage == "" {
		v.Note.Report = line.Note.Report
	}
	if s.UpToDate() && s.Summary == NothingToApply && !s.Reported { // it needs no note
		v.Note.Report.Status = report.Nothing
	}
	if s.Done() {
		v.Ended = nil
	}
	v.At = at
	v.Statuses = line.Statuses
	v.Standing = s
	v.Done = s.Done()
	v.Note.Marker = line.Note.Marker
	v.Note.RunURL = cmp.Or(s.URL, v.Note.RunURL)
	v.Note.Blocked = s.Details + s.Itself
	if !s.Reported {
		v.Note.Progress = s.Summary
	}
	return v
}

func statusOf(s mergestatus.Standing) Status { return Status{project.StageApply, s.Outcome, s.Summary} }

// WaitStatus is the apply status for a wait.
func WaitStatus(w mergestatus.Wait) Status { return statusOf(mergestatus.Of(w)) }

// WaitView is the view of a merged pull request that only says why it waits.
func WaitView(at place, w mergestatus.Wait) View { return View{}.WithStanding(at, mergestatus.Of(w)) }

// WaitViews is WaitView for several environments and projects.
func WaitViews(places []place, w mergestatus.Wait) (views []View) {
	for _, at := range places {
		views = append(views, WaitView(at, w))
	}
	return views
}

// LedgerTrouble describes an error about a rewritten ledger, which an operator must fix. It returns "" for any other error.
func LedgerTrouble(cause error) string {
	switch {
	case errors.Is(cause, ledger.ErrRewound):
		return "was rewound"
	case errors.Is(cause, ledger.ErrDiverged):
		return "has diverged"
	}
	return ""
}

// LedgerViews returns the views that report a rewritten ledger, or none for any other error.
func LedgerViews(places []place, cause error) []View {
	trouble := LedgerTrouble(cause)
	if trouble == "" {
		return nil
	}
	return WaitViews(places, mergestatus.WaitForLedger(trouble))
}
