package hosting

import (
	"fmt"
	"net/url"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/engine"
)

// IfSignIn returns the address of a page if the repository's users can press its buttons, and otherwise "".
func (h *Host) IfSignIn(repo engine.Repo, pageURL string) string {
	if !slices.Contains(h.SignIn, repo.Instance) {
		return ""
	}
	return pageURL
}

// LogURL returns the address of a log, or "".
func (h *Host) LogURL(subject steplog.Subject) string {
	if h.Pages == "" {
		return ""
	}
	return h.Pages + subject.Path()
}

// PullPath returns the path of a pull request's page.
func PullPath(repoKey string, number int) string {
	return fmt.Sprintf("/pull?repo=%s&number=%d", url.QueryEscape(repoKey), number)
}

// PullURL returns the address of a pull request's page, or "".
func (h *Host) PullURL(repo engine.Repo, number int) string {
	if h.Pages == "" {
		return ""
	}
	return h.Pages + PullPath(repo.Key(), number)
}

// RunURL returns the address of a run's page.
func (h *Host) RunURL(id int64) string { return h.PageURL("runs", id) }

// PageURL returns the address of a plan's or a run's page, or "".
func (h *Host) PageURL(kind string, id int64) string {
	if h.Pages == "" || id == 0 {
		return ""
	}
	return fmt.Sprintf("%s/%s/%d", h.Pages, kind, id)
}
