//go:build e2e || soak

package gitea_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"
)

// relay stands between Gitea and the server. It holds deliveries until a test passes them on.
// Otherwise the server would see a merge's push before Gitea has finished the merge.
type relay struct {
	hooks, api *httptest.Server

	target string // endpoint of the server
	losing bool
	lost   int

	mu       sync.Mutex
	held     []delivery
	noteTime time.Time // when a comment was last written
}

type delivery struct {
	header http.Header
	body   []byte
}

// newRelay returns a relay for a Gitea. The server's address is set later.
func newRelay(t testing.TB, gitea string) *relay {
	t.Helper()
	r := &relay{}
	r.hooks = httptest.NewServer(http.HandlerFunc(r.hold))
	proxy := &httputil.ReverseProxy{
		Rewrite: func(p *httputil.ProxyRequest) { p.SetURL(must(url.Parse(gitea))(t)); p.Out.Host = p.In.Host },
		ModifyResponse: func(resp *http.Response) error {
			if resp.Request.Method != http.MethodGet && strings.Contains(resp.Request.URL.Path, "/comments") {
				r.mu.Lock()
				defer r.mu.Unlock()
				r.noteTime = time.Now()
			}
			return nil
		},
	}
	all := http.NewServeMux()
	all.Handle("/", proxy)
	all.HandleFunc("/assets/js/", noScript)
	r.api = httptest.NewServer(all)
	t.Cleanup(func() { r.hooks.Close(); r.api.Close() })
	return r
}

// noScript replaces Gitea's scripts, which its Go module lacks. Without them a page opens a dialog, which blocks a
// headless browser.
func noScript(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/javascript")
}

func (r *relay) hold(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.held = append(r.held, delivery{req.Header.Clone(), body})
}

func (r *relay) take() (held []delivery) {
	r.mu.Lock()
	defer r.mu.Unlock()
	held, r.held = r.held, nil
	return held
}

// deliver passes on or loses the held deliveries, and reports whether the server got any.
// A nil relay has none.
func (r *relay) deliver(t testing.TB) bool {
	t.Helper()
	if r == nil {
		return false
	}
	held := r.take()
	if r.losing {
		r.lost += len(held)
		return false
	}
	for _, d := range held {
		req := must(http.NewRequestWithContext(t.Context(), http.MethodPost, r.target, bytes.NewReader(d.body)))(t)
		req.Header = d.header
		resp := must(http.DefaultClient.Do(req))(t)
		if resp.Body.Close(); resp.StatusCode/100 != 2 {
			t.Fatalf("the server answered a delivery of %s with %s", d.header.Get("X-Gitea-Event"), resp.Status)
		}
	}
	return len(held) > 0
}
