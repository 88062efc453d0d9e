package httpd

import (
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"slices"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/sql/store"
)

// renderer writes pages, and the pages of errors.
type renderer struct {
	log         *slog.Logger
	notIsolated bool
	templates   *pages.Pages
}

// page renders what view returns.
func (out *renderer) page(view func(*http.Request) (pages.Page, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		page, err := view(r)
		if err != nil {
			out.fail(w, r, err)
			return
		}
		out.render(w, r, http.StatusOK, page)
	}
}

// fail logs an error and shows a page without its text.
func (out *renderer) fail(w http.ResponseWriter, r *http.Request, err error) {
	if errors.Is(err, store.ErrNotFound) {
		out.message(w, r, http.StatusNotFound, "Not found", "This page does not exist or has expired.")
		return
	}
	out.log.Error("rendering a page", "path", r.URL.Path, "error", err)
	out.message(w, r, http.StatusInternalServerError, "Error", "Something went wrong; see the server log.")
}

func (out *renderer) message(w http.ResponseWriter, r *http.Request, status int, title, text string) {
	out.render(w, r, status, pages.Message{Frame: out.frame(r, title, ""), Text: text})
}

func (out *renderer) render(w http.ResponseWriter, r *http.Request, status int, page pages.Page) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	if err := out.templates.Render(w, page); err != nil {
		out.log.Error("rendering a page", "path", r.URL.Path, "error", err)
	}
}

func (out *renderer) frame(r *http.Request, title, section string) pages.Frame {
	v := viewerOf(r)
	// Anyone with an account can sign in, so only readers of a repository learn that there is no sandbox.
	trusted := v.operator || slices.ContainsFunc(slices.Collect(maps.Keys(v.permissions)), v.reads)
	frame := pages.Frame{Title: title, Section: section, Search: query(r), NotIsolated: out.notIsolated && trusted, Confirmation: confirmation(v.pressed)}
	if v.user != nil {
		frame.User, frame.SignOut = v.user.Login, pages.Button{Label: "Sign out", URL: "/auth/sign-out", CSRF: v.user.CSRF}
	}
	if v.unchecked != nil {
		frame.Notice = "Some repositories may be missing, because the forge did not confirm your access. Try again in a minute."
	}
	return frame
}
