package hosting

import (
	"fmt"
	"net/url"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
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

// CommitParameter is the query parameter that names the commit in a link to a plan or a run. A restored database reuses
// their IDs, so the page checks the commit too.
const CommitParameter = "commit"

// RunURL returns the address of the page of a run of a commit, or "".
func (h *Host) RunURL(id int64, commit string) string { return h.pageURL("runs", id, commit) }

// PlanURL returns the address of a plan's page, or "".
func (h *Host) PlanURL(plan Plan) string { return h.pageURL("plans", plan.ID, plan.Head) }

func (h *Host) pageURL(kind string, id int64, commit string) string {
	if h.Pages == "" || id == 0 {
		return ""
	}
	return fmt.Sprintf("%s/%s/%d?%s=%s", h.Pages, kind, id, CommitParameter, project.Short(commit))
}
