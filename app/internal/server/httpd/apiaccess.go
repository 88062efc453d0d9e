package httpd

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// allowCall is allow for the API. It returns the request with its viewer.
func (h *apiHandlers) allowCall(r *http.Request, q *api.Query, check accessCheck) (*http.Request, error) {
	v := &viewer{permissions: map[string]forges.Permission{}}
	if err := h.identify(r, q.Forge, v); err != nil {
		return r, err
	}
	return r.WithContext(context.WithValue(r.Context(), viewerKey{}, v)), check(r, v)
}

// identify finds the caller of the API by its token, and ignores session cookies. It checks a token even on loopback,
// where none is needed.
func (h *apiHandlers) identify(r *http.Request, host string, v *viewer) error {
	header := r.Header.Get("Authorization")
	scheme, secret, _ := strings.Cut(header, " ")
	secret = strings.TrimSpace(secret)
	is := func(token []byte) bool {
		return len(token) > 0 && subtle.ConstantTimeCompare([]byte(secret), token) == 1
	}
	bearer := strings.EqualFold(scheme, "Bearer")
	// chant's own tokens must not reach a forge.
	switch {
	case host != "" && !h.options.Tokens.Serves(host):
		return api.BadParameter("forge", "want the host of a forge of this server, such as github.com")
	case bearer && is(h.pagesToken), h.access.isOperator(r) && (header == "" || len(h.pagesToken) > 0):
		v.operator = true
		return nil
	case !bearer || secret == "" || is(h.reportsToken):
		return signin.ErrAnonymous
	}
	token, err := h.options.Tokens.Check(r.Context(), host, secret)
	if errors.Is(err, signin.ErrWhichForge) {
		return api.BadParameter("forge", "this server has several forges; give the host of the one that issued the token")
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errUnchecked, err)
	}
	v.token = token
	return nil
}

// narrow limits a viewer to the repositories that a query selects, and returns those.
func (h *apiHandlers) narrow(r *http.Request, v *viewer, q *api.Query) ([]store.Repo, error) {
	repos, err := h.repos.List(r.Context())
	repos = slices.DeleteFunc(repos, func(repo store.Repo) bool { return !q.HasRepository(repo.Repo) })
	v.only = map[string]bool{}
	for _, repo := range repos {
		v.only[repo.Key()] = true
	}
	return repos, err
}

// selected is the access check of an API list. Unlike filtered, it fails if the forge does not answer, because a
// program would not notice missing items.
func (h *apiHandlers) selected(q *api.Query) accessCheck {
	return func(r *http.Request, v *viewer) error {
		repos, err := h.narrow(r, v, q)
		if err != nil {
			return err
		}
		if v.hasAccount() {
			h.access.askAbout(r, v, repos)
		}
		if v.unchecked != nil {
			return fmt.Errorf("%w: %w", errUnchecked, v.unchecked)
		}
		if q.Repository != "" && !slices.ContainsFunc(repos, func(repo store.Repo) bool { return v.reads(repo.Key()) }) {
			return errNoAccess
		}
		return nil
	}
}

func (h *apiHandlers) selectedRun(q *api.Query) accessCheck {
	return func(r *http.Request, v *viewer) error {
		if _, err := pathID(r); err != nil {
			return api.BadParameter("id", "want a positive number")
		}
		if _, err := h.narrow(r, v, q); err != nil {
			return err
		}
		return h.access.readerOf(h.access.repoOfRun)(r, v)
	}
}

// concealed gives the same refusal for an unknown repository as for an unreadable one. Only an unreadable one needs a
// request to the forge, so an outage or a rate limit would tell them apart. concealed therefore asks the forge about
// every repository before it refuses either.
func (h *apiHandlers) concealed(check accessCheck) accessCheck {
	return func(r *http.Request, v *viewer) error {
		err := check(r, v)
		refused := errors.Is(err, store.ErrNotFound) || errors.Is(err, errNoAccess) || errors.Is(err, errUnchecked)
		if !refused || !v.hasAccount() {
			return err
		}
		if err := h.access.filtered(r, v); err != nil {
			return err
		}
		if v.unchecked != nil {
			return fmt.Errorf("%w: %w", errUnchecked, v.unchecked)
		}
		return check(r, v)
	}
}
