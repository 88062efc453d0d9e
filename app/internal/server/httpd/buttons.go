package httpd

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/sql/store"
)

// The last path element of a button's address.
const (
	actionCancel   = "cancel"
	actionRetry    = "retry"
	actionResume   = "resume"
	actionApprove  = "approve"
	actionWaive    = "waive"
	actionFreeze   = "freeze"
	actionUnfreeze = "unfreeze"
	actionDrift    = "drift"
)

// button returns a button that posts to path/action, or none if the viewer may not write.
func button(r *http.Request, repoKey, path, action, label string) pages.Button {
	v := viewerOf(r)
	if !v.writes(repoKey) {
		return pages.Button{}
	}
	return pages.Button{Label: label, URL: path + "/" + action, Repo: repoKey, CSRF: v.user.CSRF}
}

// buttons handles the presses of buttons.
type buttons struct {
	access     *access
	catalog    *catalog
	out        *renderer
	waits      *gateReader
	onboarding Onboarding
	repos      store.Repos
	runPress   func(ctx context.Context, repoKey string, p commands.Press) (refused string, err error)
	signIn     *signin.Service
}

func (h *buttons) pressOnRun(w http.ResponseWriter, r *http.Request) {
	row, run, repo, err := h.catalog.askedRun(r)
	if err != nil {
		h.out.fail(w, r, err)
		return
	}
	p := commands.Press{Run: run, URL: runURL(row.ID)}
	if action := chi.URLParam(r, "action"); action == actionFreeze || action == actionUnfreeze {
		p.Freeze = postedFreeze(r, row.Env, "")
	} else if gate := r.PostFormValue("gate"); gate != "" && action == actionWaive { // return to the gate, still unapproved
		p.URL = note.GateURL(p.URL, gate)
	}
	h.press(w, r, repo, p)
}

func (h *buttons) pressOnPull(w http.ResponseWriter, r *http.Request) {
	number, err := pathID(r)
	if err != nil {
		h.out.fail(w, r, err)
		return
	}
	key, _ := repoOfForm(r)
	repo, err := h.repos.Get(r.Context(), key)
	if err != nil {
		h.out.fail(w, r, err)
		return
	}
	h.press(w, r, repo, commands.Press{Number: int(number), URL: "#" + strconv.FormatInt(number, 10)})
}

// press runs a button, then returns to its page.
func (h *buttons) press(w http.ResponseWriter, r *http.Request, repo store.Repo, p commands.Press) {
	user, action := viewerOf(r).user, chi.URLParam(r, "action")
	if user.Instance != repo.Instance { // on another forge, the same login is a different person
		h.access.refuse(w, r, errNoAccess)
		return
	}
	back, _ := url.Parse(p.URL) // the button's handler built this URL, so it is valid
	if number, err := strconv.Atoi(r.URL.Query().Get("pull")); err == nil {
		back, _ = url.Parse(hosting.PullPath(repo.Key(), number))
	}
	back.Path, back.Fragment = cmp.Or(back.Path, "/"), ""
	p.Login = user.Login
	p.Account = user.Account
	p.Cancel = action == actionCancel
	p.Resume = action == actionResume
	status, refused := http.StatusBadRequest, readForm(r, action, &p)
	if refused == "" {
		var err error
		if refused, err = h.runPress(r.Context(), repo.Key(), p); err != nil {
			h.out.fail(w, r, err)
			return
		}
		status = http.StatusForbidden
	}
	if refused != "" {
		h.out.render(w, r, status, pages.Message{Frame: h.out.frame(r, "Nothing was done", ""), Text: refused, Back: back.String()})
		return
	}
	back.RawQuery = strings.TrimPrefix(back.RawQuery+"&requested="+action, "&")
	h.signIn.MarkPress(w, user, back.RequestURI())
	http.Redirect(w, r, back.String(), http.StatusSeeOther) //nolint:gosec,nolintlint // the route limits action; gosec does not always report this
}

// readForm fills in a button press from its form, or says which field is missing. Without that field, it would look
// like the press of another button.
func readForm(r *http.Request, action string, p *commands.Press) (problem string) {
	const noEnv = "The form does not name an environment. Reload the page and try again."
	valid := true
	switch action {
	case actionApprove:
		p.Approve, valid = postedLine(r)
		if project.IsHotfixGate(p.Approve.Gate) {
			p.Reason = strings.Join(strings.Fields(r.PostFormValue("reason")), " ")
			if p.Reason == "" {
				return "A hotfix needs a reason."
			}
		}
	case actionDrift:
		if p.Drift.Env == "" {
			return noEnv
		}
	case actionWaive:
		p.Approve, valid = postedLine(r)
		p.Finding = r.PostFormValue("finding")
		if !command.IsFinding(p.Finding) {
			return "The form does not name a denial. Reload the page and try again."
		}
	case actionFreeze, actionUnfreeze:
		if p.Freeze.Env == "" {
			return noEnv
		} else if p.Freeze.Reason == "" && !p.Freeze.Ends {
			return "A freeze needs a reason."
		}
	}
	if !valid {
		return "The form does not name a plan. Reload the page and try again."
	}
	return ""
}

// addRunButton offers to cancel or retry the newest run of an environment.
func addRunButton(r *http.Request, page *pages.Run, repoKey string, run hosting.Run) {
	switch {
	case run.Status == hosting.RunRunning:
		page.Button = button(r, repoKey, runURL(run.ID), actionCancel, "Cancel apply")
	case run.CanRetry() && !resumesByItself(run.Apply):
		page.Button = button(r, repoKey, runURL(run.ID), actionRetry, "Retry apply")
		if requested(r) == actionRetry {
			page.Refresh = followOutput
			page.Every = followOutput
		}
		if page.Button.URL != "" {
			page.Message = strings.Replace(page.Message, ": comment `chant apply` to try again.", ".", 1)
		}
	}
}

// resumesByItself reports that a run waits only for freezes or earlier environments, which a retry does not end.
func resumesByItself(a *applying.Apply) bool {
	for _, stop := range a.Stops {
		if state := rootstate.StateOf(stop.Cause); state != rootstate.Frozen && state != rootstate.Blocked {
			return false
		}
	}
	asks := len(applying.ClosedGates(a)) > 0
	return len(a.Stops) > 0 && a.Report.Status == report.Waiting && !asks
}
