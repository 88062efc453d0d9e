//go:build e2e || soak

package httpd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
	"github.com/chant-bot/chant/engine/run"
)

// A browser with a run's page open fetches it again for each update, and once more at the end. Then it sends no more
// requests.
func TestABrowserFollowsARunToItsEnd(t *testing.T) {
	t.Parallel()
	f := newFollowed(t, [][]string{{"net"}}, nil)
	page := fmt.Sprintf("/runs/%d", f.journal.ID())
	behind, err := url.Parse(f.url)
	if err != nil {
		t.Fatal(err)
	}
	proxy := unseenProxy(behind)
	proxy.FlushInterval = -1
	fetched, followed := make(chan bool, 20), make(chan bool, 20)
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case page + "/events":
			followed <- true
		case page:
			defer func() { fetched <- true }()
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	browsertest.Start(t).Open(front.URL + page)
	await(t, "the page", fetched)
	await(t, "the stream of its events", followed)

	f.start("net")
	f.ticks <- time.Time{}
	await(t, "the page again, for what happened since", fetched)

	f.settle("net", run.Outcome{})
	f.over()
	f.ticks <- time.Time{}
	await(t, "the page again, for the last update", fetched)
	select {
	case <-fetched: // for the end, unless that came together with the update
	case <-time.After(time.Second):
	}
	select {
	case <-followed:
		t.Error("the browser asks again for the events of a run that is over")
	case <-time.After(3 * time.Second): // longer than it waits before it asks again
	}
}

// unseenProxy adds no forwarding header, which a server without a token refuses.
func unseenProxy(target *url.URL) *httputil.ReverseProxy {
	return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
}

func await(t *testing.T, what string, happened <-chan bool) {
	t.Helper()
	select {
	case <-happened:
	case <-time.After(5 * time.Minute): // a browser starts slowly on a busy machine
		t.Fatalf("%s was never asked for", what)
	}
}
