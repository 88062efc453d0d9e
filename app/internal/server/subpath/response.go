package subpath

import (
	"bytes"
	"html"
	"net/http"
	"regexp"
	"strings"
)

// localAddress matches only what a template has written, because html/template escapes the quotes in all other text.
var localAddress = regexp.MustCompile(`(\s(?:href|src|action|formaction|data-events)=")(/[^/])`)

// response adds a prefix to a redirect and to the addresses in a page. Any other content passes at once.
type response struct {
	http.ResponseWriter

	prefix  string
	started bool
	page    *bytes.Buffer // nil unless the content is HTML
}

// WriteHeader implements http.ResponseWriter.
func (r *response) WriteHeader(status int) {
	if r.started {
		return
	}
	r.started = true
	h := r.Header()
	if to := h.Get("Location"); strings.HasPrefix(to, "/") && !strings.HasPrefix(to, "//") {
		h.Set("Location", r.prefix+to)
	}
	if strings.HasPrefix(h.Get("Content-Type"), "text/html") {
		r.page = new(bytes.Buffer)
		h.Del("Content-Length")
	}
	r.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (r *response) Write(data []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	if r.page != nil {
		return r.page.Write(data)
	}
	return r.ResponseWriter.Write(data)
}

// Unwrap lets an http.ResponseController flush a live log.
func (r *response) Unwrap() http.ResponseWriter { return r.ResponseWriter }

func (r *response) finish() {
	if r.page == nil {
		return
	}
	prefix := strings.ReplaceAll(html.EscapeString(r.prefix), "$", "$$")
	_, _ = r.ResponseWriter.Write(localAddress.ReplaceAll(r.page.Bytes(), []byte("${1}"+prefix+"${2}"))) // the client may be gone
}
