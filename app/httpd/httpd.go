// Package httpd serves what the outside reaches: the webhook endpoint, health,
// the pages and the JSON API. access.go decides who may see what.
package httpd

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/go-chi/chi/v5"

	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/rules/selectors"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/sql/store"
)

// Server is what the handlers need.
type Server struct {
	// Webhooks are the receivers by forge, mounted at /webhooks/<forge>.
	Webhooks map[string]http.Handler
	// Listed are the repositories of the configuration, in its order.
	Listed     func() []Listed
	Facts      *facts.Facts
	Repos      store.Repos
	Deliveries store.Deliveries
	Pages      *web.Pages
	// PagesToken gives operators access to every page; see isOperator.
	PagesToken []byte
	// Loopback is set if the server is meant for this machine only.
	Loopback    bool
	NotIsolated bool
	// Metrics are served to operators only.
	Metrics http.Handler
	// Ready reports why the server cannot work, nil when it can.
	Ready func(context.Context) error
	Log   *slog.Logger
	// ReportsToken lets runs that go on elsewhere report here; empty: none may.
	ReportsToken []byte
	Reports      store.Reports
	// Ticks paces what followers of a run are sent.
	Ticks Ticks
	// Closing is closed when the server stops, so that no follower holds it up.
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

// Listed is one repository of the configuration, and what came of asking the
// forge for it last.
type Listed struct {
	Name  string // as it is listed
	Key   string // what the name resolved to last; empty before it ever did
	Asked bool   // since the server started
	Err   error
	// Conflict says what the operator must decide, because another repository has taken the name.
	Conflict string
}

// Handler is the router.
func (s *Server) Handler() http.Handler {
	r := chi.NewRouter()
	r.Get("/healthz", func(w http.ResponseWriter, _ *http.Request) { plain(w, http.StatusOK, "ok") })
	r.Get("/readyz", s.ready)
	for forge, handler := range s.Webhooks {
		r.Method(http.MethodPost, "/webhooks/"+forge, handler)
	}
	if len(s.ReportsToken) > 0 {
		r.Post("/api/v1/reports", s.takeReport)
	}
	if s.API != nil {
		r.Route(api.Prefix, s.apiRoutes)
	}
	if s.Pages != nil && (s.Loopback || len(s.PagesToken) > 0 || s.SignIn != nil) {
		r.Group(s.pageRoutes)
	}
	return r
}

func (s *Server) pageRoutes(r chi.Router) {
	r.Use(pageHeaders)
	r.Handle(web.AssetPrefix+"*", web.Assets())
	get := func(pattern string, check rule, h http.HandlerFunc) { r.Get(pattern, s.allow(check, h)) }
	run, report := s.readerOf(s.repoOfRun), s.readerOf(s.repoOfReport)
	get("/", s.filtered, s.page(s.home))
	get("/repository", s.readerOf(repoOfQuery), s.page(s.repository))
	get("/pull", s.readerOf(repoOfQuery), s.page(s.pull))
	get("/roots", s.filtered, s.page(s.roots))
	get("/graph", s.filtered, s.page(s.roots))
	get("/root", s.readerOf(repoOfQuery), s.page(s.root))
	get("/repairs/{place}/{id}", s.readerOf(repoOfRepair), s.page(s.repair))
	get("/repairs/{place}/{id}/plans/{pass}", s.readerOf(repoOfRepair), s.page(s.repairPlan))
	get("/runs", s.filtered, s.page(s.runs))
	get("/runs/{id}", run, s.page(s.run))
	get("/runs/{id}/events", run, s.follow(run, s.ofRun))
	get("/runs/{id}/plans/{pass}", run, s.page(s.passPlan))
	get("/reports/{id}", report, s.page(s.reported))
	get("/reports/{id}/events", report, s.follow(report, s.ofReport))
	get("/plans/{id}", s.readerOf(s.repoOfPlan), s.page(s.plan))
	get("/logs/{key:[0-9a-f]+}", s.logReader, s.page(s.logs))
	get("/logs/{key:[0-9a-f]+}/{id}", s.logReader, s.stepLog)
	get("/gates", s.filtered, s.page(s.gates))
	get("/deliveries", s.filtered, s.page(s.deliveries))
	get("/deliveries/{id}", s.readerOf(s.repoOfDelivery), s.page(s.delivery))
	get("/changes", s.filtered, s.changes)
	get("/changes.csv", s.filtered, s.downloadChanges)
	get("/audit", s.filtered, s.page(s.audit))
	get("/metrics", operatorOnly, func(w http.ResponseWriter, r *http.Request) { s.Metrics.ServeHTTP(w, r) })
	if s.SignIn == nil {
		return
	}
	r.Get("/auth/sign-in", s.beginSignIn)
	r.Get(signin.CallbackPath, s.finishSignIn)
	// Browsers reuse a password for the directory that asked for it, so this is at the top level.
	r.Get("/operator", s.signInOperator)
	r.Post("/auth/sign-out", s.allow(anyViewer, s.signOut))
	r.Post("/onboard", s.allow(anyViewer, s.pressOnboard))
	r.Post("/plans/{id}/{action:(?:approve|waive)}", s.allow(s.readerOf(s.repoOfPlan), s.pressOnPlan))
	r.Post("/runs/{id}/{action:(?:cancel|retry|approve|waive|freeze|unfreeze)}", s.allow(run, s.pressOnRun))
	r.Post("/roots/{action:(?:freeze|unfreeze|drift)}", s.allow(s.readerOf(repoOfQuery), s.pressOnRoots))
	r.Post("/repairs/{place}/{id}/{action:(?:approve|waive)}", s.allow(s.readerOf(repoOfRepair), s.pressOnRepair))
	r.Post("/pulls/{id}/{action:(?:cancel|retry|resume)}", s.allow(s.readerOf(repoOfForm), s.pressOnPull))
}

func plain(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(text + "\n")) //nolint:gosec,nolintlint // never rendered as HTML; gosec does not always report this
}

func (s *Server) ready(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), 2*time.Second)
	defer cancel()
	if err := s.Ready(ctx); err != nil {
		s.Log.Warn("not ready", "error", err)
		text := "not ready; see the server log"
		if s.isOperator(r) {
			text = "not ready:\n" + note.Visible(err.Error())
		}
		plain(w, http.StatusServiceUnavailable, text)
		return
	}
	plain(w, http.StatusOK, "ready")
}

func pageHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", web.ContentSecurityPolicy)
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

// page renders what view returns.
func (s *Server) page(view func(*http.Request) (web.Page, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		page, err := view(r)
		if err != nil {
			s.fail(w, r, err)
			return
		}
		s.render(w, r, http.StatusOK, page)
	}
}

// fail logs an error and shows a page without its text.
func (s *Server) fail(w http.ResponseWriter, r *http.Request, err error) {
	if errors.Is(err, store.ErrNotFound) {
		s.message(w, r, http.StatusNotFound, "Not found", "This page does not exist or has expired.")
		return
	}
	s.Log.Error("rendering a page", "path", r.URL.Path, "error", err)
	s.message(w, r, http.StatusInternalServerError, "Error", "Something went wrong; see the server log.")
}

func (s *Server) message(w http.ResponseWriter, r *http.Request, status int, title, text string) {
	s.render(w, r, status, web.Message{Frame: s.frame(r, title, ""), Text: text})
}

func (s *Server) render(w http.ResponseWriter, r *http.Request, status int, page web.Page) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	if err := s.Pages.Render(w, page); err != nil {
		s.Log.Error("rendering a page", "path", r.URL.Path, "error", err)
	}
}

func (s *Server) frame(r *http.Request, title, section string) web.Frame {
	v := viewerOf(r)
	// Anyone with an account can sign in, so only readers of a repository learn that there is no sandbox.
	trusted := v.operator || slices.ContainsFunc(slices.Collect(maps.Keys(v.permissions)), v.reads)
	frame := web.Frame{Title: title, Section: section, Search: query(r), NotIsolated: s.NotIsolated && trusted, Confirmation: confirmation(v.pressed)}
	if v.user != nil {
		frame.User, frame.SignOut = v.user.Login, web.Button{Label: "Sign out", URL: "/auth/sign-out", CSRF: v.user.CSRF}
	}
	if v.unchecked != nil {
		frame.Notice = "Some repositories may be missing, because the forge did not confirm your access. Try again in a minute."
	}
	return frame
}

func pathID(r *http.Request) (int64, error) {
	id, err := strconv.ParseInt(chi.URLParam(r, "id"), 10, 64)
	if err != nil || id <= 0 {
		return 0, store.ErrNotFound
	}
	return id, nil
}
