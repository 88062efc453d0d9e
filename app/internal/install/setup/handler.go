package setup

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"html/template"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/comments/note"
)

//go:embed templates
var files embed.FS

// Pages are the pages under /setup.
type Pages struct {
	Store Store
	// Source is where the rest of the configuration comes from.
	Source config.ServerSource
	// Ready reports missing programs and files.
	Ready func() error
	// Check reports why a server could not start with a configuration.
	Check func(*config.Config) error
	// Saved is called after the settings were stored.
	Saved func()
	Log   *slog.Logger
	Now   func() time.Time

	templates *template.Template
	mu        sync.Mutex // a request reads, changes and saves the session
}

// step handles one request of the browser that has the session.
type step func(r *http.Request, v *session) (view, error)

// view is the data of a page, or a redirect.
type view struct {
	redirect string
	template string
	status   int

	Title, CSRF string
	Problems    []string
	Start       startView
	Connect     connectView
	Manifest    manifestView
	Choose      chooseView
	Done        *doneView
}

// refuse shows the page again with the reasons for a failure.
func (v view) refuse(err error) view {
	v.status = http.StatusUnprocessableEntity
	for line := range strings.Lines(err.Error()) {
		v.Problems = append(v.Problems, note.Visible(strings.TrimSpace(line)))
	}
	return v
}

// Handler serves /setup and passes every other path to next.
func (p *Pages) Handler(next http.Handler) (http.Handler, error) {
	var err error
	p.templates, err = template.ParseFS(files, "templates/*.html")
	if err != nil {
		return nil, fmt.Errorf("parsing the setup templates: %w", err)
	}
	mux := http.NewServeMux()
	for pattern, s := range map[string]step{
		"GET /setup": p.start, "POST /setup": p.chooseForge,
		"GET /setup/connect": p.connectForm, "POST /setup/connect": p.connect,
		"GET /setup/github":       p.appCreated,
		"GET /setup/repositories": p.repositories, "POST /setup/repositories": p.finish,
	} {
		mux.HandleFunc(pattern, p.guard(s))
	}
	// The last page loads its styles after the other pages have begun to require sign-in.
	for _, name := range []string{"chant.css", "once.js"} {
		mux.Handle("GET /setup"+pages.AssetPrefix+name, http.StripPrefix("/setup", pages.Assets()))
	}
	mux.HandleFunc("GET /setup/setup.css", func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, files, "templates/setup.css") })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/setup" || strings.HasPrefix(r.URL.Path, "/setup/") {
			mux.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	}), nil
}

func (p *Pages) guard(s step) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		// Read the body first, so that a slow client does not hold the lock.
		r.Body = http.MaxBytesReader(w, r.Body, 1<<20)
		if err := r.ParseForm(); err != nil {
			http.Error(w, "the form could not be read", http.StatusBadRequest)
			return
		}
		page, err := p.run(w, r, s)
		if err != nil {
			p.Log.ErrorContext(r.Context(), "setup failed", "path", r.URL.Path, "error", err)
			page = view{template: "failed", Title: "Setup failed", status: http.StatusInternalServerError}
		}
		p.render(w, r, page)
	}
}

func (p *Pages) run(w http.ResponseWriter, r *http.Request, s step) (view, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	v, open, err := read[session](r.Context(), p.Store, sessionRow)
	if err != nil {
		return view{}, err
	}
	refused := func(why error) (view, error) {
		page := view{template: "refused", Title: "Setup"}.refuse(why)
		page.status = http.StatusForbidden
		return page, nil
	}
	switch query := r.URL.Query(); {
	case !open:
		return p.closed(r)
	case r.Method == http.MethodGet && query.Has("token"):
		if err := v.redeem(w, r, query.Get("token"), p.Now()); err != nil {
			return refused(err)
		}
		return view{redirect: "/setup"}, p.Store.saveSession(r.Context(), v)
	case !v.heldBy(r, p.Now()):
		return refused(errors.New("this browser has no setup session, or it has expired"))
	case r.Method == http.MethodPost && !same(r.PostFormValue("csrf"), v.CSRF):
		return refused(errors.New("this form does not belong to the current setup session"))
	}
	page, err := s(r, &v)
	page.CSRF = v.CSRF
	if err != nil || page.Done != nil {
		return page, err
	}
	return page, p.Store.saveSession(withoutCancel(r), v)
}

func (p *Pages) render(w http.ResponseWriter, r *http.Request, page view) {
	policy := pages.ContentSecurityPolicy
	if page.template == "manifest" {
		// Browsers apply the policy's form-action to redirects too, and GitHub may redirect to an identity provider.
		policy = strings.Replace(policy, "form-action 'self'", "form-action *", 1)
	}
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "strict-origin") // no-referrer would also blank the Origin of forms
	h.Set("Cache-Control", "no-store")
	if page.redirect != "" {
		http.Redirect(w, r, page.redirect, http.StatusSeeOther)
		return
	}
	var body bytes.Buffer
	if err := p.templates.ExecuteTemplate(&body, page.template, page); err != nil {
		p.Log.ErrorContext(r.Context(), "rendering a setup page", "error", err)
		http.Error(w, "the page could not be rendered; see the server log", http.StatusInternalServerError)
		return
	}
	h.Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(max(page.status, http.StatusOK))
	_, _ = w.Write(body.Bytes()) // the client may be gone
}
