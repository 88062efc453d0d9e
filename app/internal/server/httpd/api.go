package httpd

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// apiHandlers serves the read-only JSON API.
type apiHandlers struct {
	access       *access
	catalog      *catalog
	reader       *rootReader
	waits        *gateReader
	facts        *storage.Facts
	inventory    *inventory.Reader
	log          *slog.Logger
	options      *api.Options
	pagesToken   []byte
	reportsToken []byte
	repos        store.Repos
}

func (h *apiHandlers) apiRoutes(r chi.Router) {
	r.Use(pageHeaders)
	r.NotFound(func(w http.ResponseWriter, _ *http.Request) {
		sendJSON(w, http.StatusNotFound, api.Error{Code: "not-found", Message: "no such route; see " + h.options.URL(api.Prefix+"/openapi.yaml")})
	})
	r.MethodNotAllowed(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Allow", http.MethodGet)
		sendJSON(w, http.StatusMethodNotAllowed, api.Error{Code: "method-not-allowed", Message: "the API is read-only; use GET"})
	})
	list := func(filters ...string) []string {
		return slices.Concat([]string{"forge", "repository"}, filters, []string{"limit", "cursor"})
	}
	r.Get("/openapi.yaml", h.apiDocument)
	r.Get("/repositories", call(h, list(), h.selected, h.apiRepositories))
	r.Get("/roots", call(h, list("env"), h.selected, h.apiRoots))
	r.Get("/runs", call(h, list("env", "status"), h.selected, h.apiRuns))
	r.Get("/runs/{id}", call(h, []string{"forge"}, h.selectedRun, h.apiRun))
	r.Get("/pulls/{id}", call(h, []string{"forge", "repository"}, h.selected, h.apiPull))
	r.Get("/gates", call(h, list("env"), h.selected, h.apiGates))
	r.Get("/drift", call(h, list("env"), h.selected, h.apiDrift))
	r.Get("/rules", call(h, list("env"), h.selected, h.apiRules))
}

// call sends what view returns, if the parameters are valid and the check allows it.
func call[T any](h *apiHandlers, parameters []string, check func(*api.Query) accessCheck, view func(*http.Request, *api.Query) (T, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var body T
		q, err := api.ParseQuery(r.URL, parameters)
		if err == nil {
			r, err = h.allowCall(r, &q, h.concealed(check(&q)))
		}
		if err == nil {
			body, err = view(r, &q)
		}
		if err != nil {
			h.failCall(w, r, err)
			return
		}
		sendJSON(w, http.StatusOK, body)
	}
}

func (h *apiHandlers) apiDocument(w http.ResponseWriter, r *http.Request) {
	if _, err := api.ParseQuery(r.URL, nil); err != nil {
		h.failCall(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "application/yaml")
	fmt.Fprint(w, h.options.Document())
}

func sendJSON[T any](w http.ResponseWriter, status int, body T) {
	text, err := json.Marshal(body)
	if err != nil { // a stored time is out of range
		status = http.StatusInternalServerError
		text = []byte(`{"code":"internal","message":"cannot encode the response"}`)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	fmt.Fprintf(w, "%s\n", text)
}

// failCall sends an error response. It hides the text of an internal error, which may name a repository.
func (h *apiHandlers) failCall(w http.ResponseWriter, r *http.Request, err error) {
	send := func(status int, code, message string) {
		if status == http.StatusUnauthorized {
			w.Header().Set("WWW-Authenticate", `Bearer realm="chant"`)
		}
		sendJSON(w, status, api.Error{Code: code, Message: message})
	}
	bad, isBad := errors.AsType[*api.Error](err)
	limited, isLimited := errors.AsType[*forges.RateLimited](err)
	switch {
	case isBad:
		sendJSON(w, http.StatusBadRequest, bad)
	case errors.Is(err, signin.ErrAnonymous):
		send(http.StatusUnauthorized, "unauthenticated", "send your forge token or pages.token in the header Authorization: Bearer TOKEN")
	case errors.Is(err, signin.ErrBadToken):
		send(http.StatusUnauthorized, "unauthenticated", "the token is invalid, expired or revoked")
	case errors.Is(err, signin.ErrScope):
		send(http.StatusForbidden, "insufficient-scope", "the token needs the scope read_api on GitLab, or read:repository on Forgejo and Gitea")
	case isLimited:
		w.Header().Set("Retry-After", fmt.Sprint(int(max(1, math.Ceil(time.Until(limited.Until).Seconds())))))
		send(http.StatusServiceUnavailable, "rate-limited", "the forge's rate limit is reached; try again after the seconds in Retry-After")
	case errors.Is(err, errUnchecked):
		h.log.Warn("cannot check a token's access", "path", r.URL.Path, "error", err)
		send(http.StatusServiceUnavailable, "unavailable", "the forge did not confirm the token's access; try again in a minute")
	case errors.Is(err, errRootsUnread), errors.Is(err, errRulesUnread):
		send(http.StatusServiceUnavailable, "unavailable", err.Error())
	case errors.Is(err, errNoAccess), errors.Is(err, store.ErrNotFound):
		send(http.StatusNotFound, "not-found", "it does not exist, or the token cannot read its repository")
	default:
		if r.Context().Err() == nil {
			h.log.Error("answering a request to the API", "path", r.URL.Path, "error", err)
		}
		send(http.StatusInternalServerError, "internal", "something went wrong; see the server log")
	}
}
