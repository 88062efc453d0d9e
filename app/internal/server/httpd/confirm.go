package httpd

import (
	"net/http"

	"github.com/chant-bot/chant/app/internal/server/pages"
)

// requested returns the action that the URL says was pressed. Anyone can share or revisit a URL, so it is only used to
// keep the page refreshing.
func requested(r *http.Request) string { return r.URL.Query().Get("requested") }

// takePress returns the action of the button that has just led this browser to a page, or "". It does so once.
func (a *access) takePress(w http.ResponseWriter, r *http.Request) string {
	user := viewerOf(r).user
	if user == nil || requested(r) == "" || !a.signIn.TakePress(w, r, user) {
		return ""
	}
	return requested(r)
}

// followPress updates a page after a press, until its gate no longer waits.
func followPress(r *http.Request, frame *pages.Frame, waits bool) {
	if requested(r) != "" && waits {
		frame.Refresh = lookAgain
		frame.Every = followOutput
	}
}

// confirmation says what a press has done.
func confirmation(action string) string {
	switch action {
	case actionCancel:
		return "Cancellation requested. A step that is running stops as soon as it safely can."
	case actionApprove:
		return "Your approval was recorded. If the gate still waits, the pull request's note says for whom."
	case actionWaive:
		return "Your waiver was recorded. A waiver is not an approval."
	case actionFreeze:
		return "The freeze was recorded. It does not interrupt a root that is applying."
	case actionUnfreeze:
		return "The unfreeze was recorded."
	case actionDrift:
		return "Drift check requested for the whole environment. It starts once no apply is running, and its result appears here."
	case actionRetry, actionResume:
		return "Retry requested. Nothing is applied without its approvals."
	}
	return ""
}
