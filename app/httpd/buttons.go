package httpd

import (
	"net/http"
	"strconv"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/reconciling"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/sql/store"
)

// The last path element of a button's address.
const (
	actionCancel  = "cancel"
	actionRetry   = "retry"
	actionApprove = "approve"
)

// button returns a button that posts to path/action, or none if the viewer may not write.
func button(r *http.Request, repoKey, path, action, label string) web.Button {
	v := viewerOf(r)
	if !v.writes(repoKey) {
		return web.Button{}
	}
	return web.Button{Label: label, URL: path + "/" + action, Repo: repoKey, CSRF: v.user.CSRF}
}

func (s *Server) pressOnRun(w http.ResponseWriter, r *http.Request) {
	row, run, repo, err := s.askedRun(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	s.press(w, r, repo, reconciling.Press{Run: run, URL: runURL(row.ID)}, runURL(row.ID))
}

func (s *Server) pressOnPull(w http.ResponseWriter, r *http.Request) {
	number, err := pathID(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	key, _ := repoOfForm(r)
	repo, err := s.Repos.Get(r.Context(), key)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	s.press(w, r, repo, reconciling.Press{Number: int(number), URL: "#" + strconv.FormatInt(number, 10)}, "/")
}

// press runs a button, then returns to the page at back.
func (s *Server) press(w http.ResponseWriter, r *http.Request, repo store.Repo, p reconciling.Press, back string) {
	user, action := viewerOf(r).user, chi.URLParam(r, "action")
	if user.Instance != repo.Instance { // an operator can read it, but the login is somebody else's there
		s.refuse(w, r, errNoAccess)
		return
	}
	p.Login, p.Cancel = user.Login, action == actionCancel
	if action == actionApprove {
		var valid bool
		if p.Approve, valid = postedLine(r); !valid {
			s.message(w, r, http.StatusBadRequest, "Nothing was done", "The form does not name a plan. Reload the page and try again.")
			return
		}
	}
	refused, err := s.Press(r.Context(), repo.Key(), p)
	switch {
	case err != nil:
		s.fail(w, r, err)
	case refused != "":
		s.render(w, r, http.StatusForbidden, web.Message{Frame: s.frame(r, "Nothing was done", ""), Text: refused, Back: back})
	default:
		http.Redirect(w, r, back+"?requested="+action, http.StatusSeeOther) //nolint:gosec,nolintlint // the route limits action; gosec does not always report this
	}
}

// requested confirms the button that led to this page.
func requested(r *http.Request) string {
	switch r.URL.Query().Get("requested") {
	case actionCancel:
		return "Cancellation requested. A step that is running stops as soon as it safely can."
	case actionApprove:
		return "Your approval was recorded. If the gate still waits, the pull request's note says for whom."
	case actionRetry:
		return "Retry requested. Nothing is applied without its approvals."
	}
	return ""
}

// addRunButton offers to cancel or retry the newest run of an environment.
func addRunButton(r *http.Request, page *web.Run, repoKey string, run reconciling.Run) {
	confirmApproval(r, &page.Frame, len(page.Asks) > 0)
	switch {
	case page.LaterURL != "":
	case run.Status == reconciling.RunRunning:
		page.Button = button(r, repoKey, runURL(run.ID), actionCancel, "Cancel apply")
		if r.URL.Query().Get("requested") == actionCancel {
			page.Notice = requested(r)
		}
	case run.CanRetry():
		page.Button = button(r, repoKey, runURL(run.ID), actionRetry, "Retry apply")
		if r.URL.Query().Get("requested") == actionRetry {
			page.Notice, page.Refresh, page.Every = requested(r), followOutput, followOutput
		}
	}
}
