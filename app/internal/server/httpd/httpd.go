// Package httpd is the server's HTTP interface: webhooks, health checks, the pages and the JSON API. routes.go lists
// the pages and their handlers, and access.go decides who may see what.
package httpd

import (
	"context"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/selectors"
	"github.com/chant-bot/chant/sql/store"
)

// Server has the settings and the dependencies of the routes.
type Server struct {
	// Webhooks are the receivers by forge, mounted at /webhooks/<forge>.
	Webhooks map[string]http.Handler
	// Listed are the repositories of the configuration, in its order.
	Listed     func() []Listed
	Facts      *storage.Facts
	Repos      store.Repos
	Deliveries store.Deliveries
	Pages      *pages.Pages
	// PagesToken gives operators access to every page; see access.isOperator.
	PagesToken []byte
	// Loopback is set if the server is meant for this machine only.
	Loopback    bool
	NotIsolated bool
	// Metrics are served to operators only.
	Metrics http.Handler
	// Ready reports why the server cannot work, nil when it can.
	Ready func(context.Context) error
	Log   *slog.Logger
	// ReportsToken lets runs on other machines report their progress here. If it is empty, none may.
	ReportsToken []byte
	Reports      store.Reports
	// Ticks paces the live updates of a run's page.
	Ticks Ticks
	// Closing is closed when the server stops, to end the streams of live updates.
	Closing <-chan struct{}
	// SignIn is nil if no forge has an OAuth client. Otherwise Permissions and Press must be set too.
	SignIn      *signin.Service
	Permissions *signin.Permissions
	// Roots reads the roots of a repository. If it is nil, none are listed.
	Roots *inventory.Reader
	// Press runs a button, and returns the reason if it is refused.
	Press func(ctx context.Context, repoKey string, p commands.Press) (refused string, err error)
	// Offers says which buttons would work for a person. If it is nil, pages offer none that need a check.
	Offers func(ctx context.Context, repoKey string, about commands.Press) (commands.Offers, error)
	// Served leaves out the repositories that are no longer served. Their runs, deliveries and audit rows stay. It may be nil.
	Served func(context.Context, []store.Repo) ([]store.Repo, error)
	// Unmatched finds the settings that select nothing. It may be nil.
	Unmatched func(context.Context) ([]selectors.Finding, error)
	// RefusedReload returns nil unless the last reload failed. It may be nil.
	RefusedReload func() *RefusedReload
	// Onboarding may be nil.
	Onboarding Onboarding
	// API enables the read-only JSON API. It may be nil.
	API *api.Options
}

// Listed is a repository in the settings, with the result of the last attempt to find it on the forge.
type Listed struct {
	Name  string // as it is listed
	Key   string // of the repository that the name last resolved to, or ""
	Asked bool   // since the server started
	Err   error
	// Conflict says what the operator must decide, because another repository has taken the name.
	Conflict string
}

// Handler returns the router. Later changes to the Server do not affect it.
func (s *Server) Handler() http.Handler {
	h := newHandlers(s)
	r := chi.NewRouter()
	r.Get("/healthz", func(w http.ResponseWriter, _ *http.Request) { plain(w, http.StatusOK, "ok") })
	r.Get("/readyz", readiness(s.Ready, h.access, s.Log))
	for forge, handler := range s.Webhooks {
		r.Method(http.MethodPost, "/webhooks/"+forge, handler)
	}
	if len(s.ReportsToken) > 0 {
		r.Post("/api/v1/reports", h.reports.takeReport)
	}
	if s.API != nil {
		r.Route(api.Prefix, h.api.apiRoutes)
	}
	if s.Pages != nil && (s.Loopback || len(s.PagesToken) > 0 || s.SignIn != nil) {
		r.Group(h.pageRoutes)
	}
	return r
}

func plain(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(text + "\n")) //nolint:gosec,nolintlint // never rendered as HTML; gosec does not always report this
}

// readiness tells only operators why the server is not ready.
func readiness(ready func(context.Context) error, a *access, log *slog.Logger) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), 2*time.Second)
		defer cancel()
		if err := ready(ctx); err != nil {
			log.Warn("not ready", "error", err)
			text := "not ready; see the server log"
			if a.isOperator(r) {
				text = "not ready:\n" + note.Visible(err.Error())
			}
			plain(w, http.StatusServiceUnavailable, text)
			return
		}
		plain(w, http.StatusOK, "ready")
	}
}

func pageHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", pages.ContentSecurityPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("X-Frame-Options", "DENY")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-store")
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		next.ServeHTTP(w, r)
	})
}

// maxForm limits the body of a request for a page, in bytes.
const maxForm = 16 << 10

func pathID(r *http.Request) (int64, error) {
	id, err := strconv.ParseInt(chi.URLParam(r, "id"), 10, 64)
	if err != nil || id <= 0 {
		return 0, store.ErrNotFound
	}
	return id, nil
}
