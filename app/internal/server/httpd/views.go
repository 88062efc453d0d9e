package httpd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/selectors"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// pageSize is how many rows a list shows.
const pageSize = 50

// overviewPages serves the overview, and the lists of gates and runs.
type overviewPages struct {
	access        *access
	catalog       *catalog
	out           *renderer
	waits         *gateReader
	facts         *storage.Facts
	findUnmatched func(context.Context) ([]selectors.Finding, error)
	lastRefusal   func() *RefusedReload
	listed        func() []Listed
	log           *slog.Logger
	onboarding    Onboarding
}

func (h *overviewPages) home(r *http.Request) (pages.Page, error) {
	// Read the configured repositories before the stored ones, or one that is stored in between would be in neither
	// list.
	listed := h.listed()
	repos, err := h.catalog.readableRepos(r)
	if err != nil {
		return nil, err
	}
	lines, _, err := h.catalog.runLines(r, 10)
	if err != nil {
		return nil, err
	}
	newest, err := h.catalog.newestRuns(r)
	if err != nil {
		return nil, err
	}
	applied, err := h.facts.Runs.LastApplied(r.Context())
	if err != nil {
		return nil, err
	}
	drift, err := h.facts.AllDrift(r.Context(), newest)
	if err != nil {
		return nil, err
	}
	changes, err := h.catalog.facts.Changes(r.Context(), unfinished(newest))
	if err != nil {
		return nil, err
	}
	page := pages.Home{Frame: h.out.frame(r, "Overview", "home"), Runs: lines}
	var problems map[string]string
	page.Repos, problems = problemsOf(listed, viewerOf(r))
	page.Reading = slices.ContainsFunc(listed, func(l Listed) bool { return l.Key == "" && !l.Asked })
	for _, repo := range repos {
		row := pages.Repo{Name: repo.FullName(), URL: repositoryURL(repo), Problem: problems[repo.Key()]}
		for _, run := range newest {
			if run.RepoKey == repo.Key() {
				row.Envs = append(row.Envs, envOf(run, applied[run.RunTarget], changes[run.ID]))
			}
		}
		row.Envs = addDrift(row.Envs, drift[repo.Key()])
		for i, env := range row.Envs {
			row.Envs[i].RootsURL = "/roots?" + placeQuery(repo.Key(), env.Name, env.Project)
		}
		slices.SortFunc(row.Envs, func(a, b pages.Env) int {
			return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Project, b.Project))
		})
		page.Repos = append(page.Repos, row)
	}
	page.Pulls, _, err = h.waits.openPulls(r, repos)
	if err != nil {
		return nil, err
	}
	page.Frozen, err = h.frozen(r.Context(), repos)
	if err != nil {
		return nil, err
	}
	page.Unapplied, err = h.unapplied(r.Context(), repos)
	if err != nil {
		return nil, err
	}
	h.addUndeclared(r, &page)
	page.Unmatched = h.unmatched(r)
	page.RefusedReload = h.refusedReload(r)
	gates, err := h.waits.waiting(r, repos, newest)
	page.Gates = h.access.shownGates(r, gates)
	return page, err
}

// problemsOf returns the configured repositories that the forge never resolved, and the problems of
// the others by key. Only operators see the former, and the forge's own error.
func problemsOf(listed []Listed, v *viewer) (unresolved []pages.Repo, byKey map[string]string) {
	byKey = map[string]string{}
	for _, l := range listed {
		switch {
		case v.operator && l.Key == "":
			unresolved = append(unresolved, pages.Repo{Name: l.Name, Problem: l.problem()})
		case v.operator:
			byKey[l.Key] = l.problem()
		case errors.Is(l.Err, matching.ErrArchived):
			byKey[l.Key] = archivedProblem
		case l.Err != nil:
			byKey[l.Key] = "The last check of this repository failed. The server log has the reason."
		}
	}
	return unresolved, byKey
}

const archivedProblem = "The repository is archived, so chant runs nothing for it."

// problem returns why a repository cannot be served, or "".
func (l Listed) problem() string {
	switch {
	case errors.Is(l.Err, forges.ErrNotFound):
		return "The repository does not exist, or chant has no access to it."
	case errors.Is(l.Err, matching.ErrArchived):
		return strings.TrimSpace(archivedProblem + " Unarchive it, or remove its name from the server's settings. " + l.Conflict)
	case l.Err != nil:
		return "The forge request failed: " + l.Err.Error()
	case l.Key == "" && !l.Asked:
		return "Not checked yet."
	}
	return l.Conflict
}

func runURL(id int64) string { return fmt.Sprintf("/runs/%d", id) }

// envOf builds an environment's row from its newest run and the last one that applied.
func envOf(n storage.ListedRun, applied store.Run, roots changelog.Roots) pages.Env {
	e := pages.Env{Name: n.Env, Project: n.Project, Branch: n.Branch, Green: n.Commit, Status: statusOf(n.RunSummary), RunURL: runURL(n.ID)}
	if n.Overtaken != nil {
		e.Status = "superseded"
		e.Applied = n.Overtaken.Commit
		e.AppliedAt = timeOf(n.Overtaken.Timestamp)
		return e
	}
	if e.Status == string(report.Applied) {
		applied = n.Run // it may have been stored without a summary
	}
	e.Status = statusWith(e.Status, roots)
	e.Applied, e.AppliedAt = applied.Commit, applied.Updated
	if applied.ID != 0 {
		e.AppliedURL = runURL(applied.ID)
	}
	return e
}

func (h *overviewPages) gates(r *http.Request) (pages.Page, error) {
	newest, err := h.catalog.newestRuns(r)
	if err != nil {
		return nil, err
	}
	repos, err := h.catalog.readableRepos(r)
	if err != nil {
		return nil, err
	}
	_, ofPulls, err := h.waits.openPulls(r, repos)
	if err != nil {
		return nil, err
	}
	ofRuns, err := h.waits.waiting(r, repos, newest)
	page := pages.Gates{Frame: h.out.frame(r, "Waiting gates", "gates"), Gates: h.access.shownGates(r, ofRuns), PullGates: h.access.shownGates(r, ofPulls)}
	words := filterOf(r)
	other := func(g pages.Gate) bool {
		return !words.matches(g.Pulls, g.Title, g.Repo, g.Env, g.Op, g.Name, g.Digest)
	}
	page.Gates, page.PullGates = slices.DeleteFunc(page.Gates, other), slices.DeleteFunc(page.PullGates, other)
	return page, err
}

func (h *overviewPages) runs(r *http.Request) (pages.Page, error) {
	lines, older, err := h.catalog.runLines(r, pageSize)
	if err != nil {
		return nil, err
	}
	page := pages.Runs{Frame: h.out.frame(r, "Runs", "runs"), Runs: lines, All: asksForAllRuns(r)}
	page.Older = olderURL(r, older)
	if before(r) == 0 {
		page.Reported, err = h.catalog.reportedLines(r)
	}
	return page, err
}

// pullURL returns the address of a pull request on the forge, or "" if that of its repository is not known.
func pullURL(repo store.Repo, number int) string {
	if repo.HTMLURL == "" {
		return ""
	}
	return repo.HTMLURL + repo.Instance.PullPath(number)
}
