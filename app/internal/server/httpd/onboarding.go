package httpd

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// Onboarding opens the pull request with a repository's declaration.
type Onboarding interface {
	// Undeclared lists the served repositories without one. With an error, it returns those that it knows.
	Undeclared(ctx context.Context) ([]engine.Repo, error)
	// Start checks that login is an administrator of the repository.
	Start(ctx context.Context, repo engine.Repo, login string, request onboarding.Request) (onboarding.Result, error)
}

// mostUndeclared limits the list, because each row costs a request for the viewer's permission.
const mostUndeclared = 20

// addUndeclared lists the repositories that the viewer could onboard. The overview works without them.
func (h *overviewPages) addUndeclared(r *http.Request, page *pages.Home) {
	if h.onboarding == nil {
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), listTimeout)
	defer cancel()
	repos, err := h.onboarding.Undeclared(ctx)
	if err != nil {
		h.log.Warn("cannot list the repositories without a declaration", "error", err)
	}
	page.FindUndeclared = len(repos) > mostUndeclared
	wanted := r.URL.Query().Get("repository")
	repos = withName(repos, wanted)
	repos = repos[:min(len(repos), mostUndeclared)]
	v := viewerOf(r)
	administers := h.access.administers(ctx, v, repos)
	for i, repo := range repos {
		row := pages.Undeclared{Name: repo.FullName(), Forge: string(repo.Instance.Kind)}
		if administers[i] {
			row.Button = pages.Button{Label: "Open onboarding pull request", URL: "/onboard", Repo: repo.Key(), CSRF: v.user.CSRF}
		}
		if administers[i] || v.reads(repo.Key()) {
			page.Undeclared = append(page.Undeclared, row)
		}
	}
}

// withName keeps the names that contain a text. The shortest come first, so that a full name is always listed.
func withName(repos []engine.Repo, text string) []engine.Repo {
	text = strings.ToLower(strings.TrimSpace(text))
	if text == "" {
		return repos
	}
	repos = slices.DeleteFunc(repos, func(repo engine.Repo) bool { return !strings.Contains(strings.ToLower(repo.FullName()), text) })
	slices.SortStableFunc(repos, func(a, b engine.Repo) int { return len(a.FullName()) - len(b.FullName()) })
	return repos
}

func (a *access) administers(ctx context.Context, v *viewer, repos []engine.Repo) []bool {
	administers := make([]bool, len(repos))
	if v.user == nil {
		return administers
	}
	var asking errgroup.Group
	asking.SetLimit(8)
	for i, repo := range repos {
		asking.Go(func() error {
			permission, err := a.permissions.Of(ctx, v.user, repo)
			administers[i] = permission == forges.Admin
			return err
		})
	}
	if err := asking.Wait(); err != nil {
		a.log.Warn("cannot check a user's permission", "user", v.user.Login, "error", err)
	}
	return administers
}

func (h *buttons) pressOnboard(w http.ResponseWriter, r *http.Request) {
	result, err := h.onboard(r)
	switch {
	case errors.Is(err, onboarding.ErrNotAdministrator), errors.Is(err, forges.ErrNotFound):
		const text = "Only an administrator of the repository can ask for this, and only while it has no declaration."
		h.out.render(w, r, http.StatusForbidden, pages.Message{Frame: h.out.frame(r, "Nothing was done", ""), Text: text, Back: "/"})
	case err != nil:
		h.out.fail(w, r, err)
	case !result.InUse():
		h.out.render(w, r, http.StatusConflict, pages.Message{Frame: h.out.frame(r, "No pull request was opened", ""), Text: strings.Join(result.Notes, "\n"), Back: "/"})
	default:
		h.out.render(w, r, http.StatusOK, pages.Onboarded{Frame: h.out.frame(r, result.Name, "home"), PullURL: result.URL, Protected: result.Protected, Notes: result.Notes})
	}
}

// onboard opens the onboarding pull request that a form asks for. An unknown repository gets the same refusal as one that
// the user does not administer, so that the answer reveals none.
func (h *buttons) onboard(r *http.Request) (onboarding.Result, error) {
	if h.onboarding == nil {
		return onboarding.Result{}, onboarding.ErrNotAdministrator
	}
	user := viewerOf(r).user
	repos, err := h.onboarding.Undeclared(r.Context())
	at := slices.IndexFunc(repos, func(repo engine.Repo) bool {
		return repo.Key() == r.PostFormValue("repo") && repo.Instance == user.Instance
	})
	if at < 0 {
		return onboarding.Result{}, cmp.Or(err, onboarding.ErrNotAdministrator)
	}
	request := onboarding.Request{Pull: true, Refs: r.PostForm.Has("protect"), Review: r.PostForm.Has("review")}
	// The onboarding finishes even if the browser leaves.
	return h.onboarding.Start(context.WithoutCancel(r.Context()), repos[at], user.Login, request)
}
