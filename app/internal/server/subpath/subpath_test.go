package subpath

import (
	"fmt"
	"html/template"
	"net/http"
	"net/http/httptest"
	"testing"
)

const external = "https://example.test/tools/chant"

func get(h http.Handler, target string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil))
	return w
}

func TestAProxyMayStripThePathOrNot(t *testing.T) {
	t.Parallel()
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.URL.RequestURI()) })
	for _, c := range []struct{ external, target, want string }{
		{external, "/runs/1?q=a", "/runs/1?q=a"},
		{external, "/tools/chant/runs/1?q=a", "/runs/1?q=a"},
		{external, "/tools/chant", "/"},
		{external, "/tools/chant/a%2Fb", "/a%2Fb"},
		{external, "/tools/chanted", "/tools/chanted"},
		{"https://example.test/webhooks", "/webhooks/github", "/webhooks/github"},
		{"https://example.test", "/runs/1", "/runs/1"},
	} {
		if got := get(Handler(c.external, echo), c.target).Body.String(); got != c.want {
			t.Errorf("under %s, %s is served as %s, want %s", c.external, c.target, got, c.want)
		}
	}
}

func TestOnlyTheLocalAddressesOfAPageGetThePath(t *testing.T) {
	t.Parallel()
	page := template.Must(template.New("").Parse(`<a href="/">{{.}}</a><a href="https://forge.test/x"></a><form action="/runs/1/retry"></form><script src="/a.js" data-events="/e"></script>`))
	h := Handler(external, Handler(external, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		page.Execute(w, ` href="/typed"`)
	})))
	const want = `<a href="/tools/chant/"> href=&#34;/typed&#34;</a><a href="https://forge.test/x"></a><form action="/tools/chant/runs/1/retry"></form>` +
		`<script src="/tools/chant/a.js" data-events="/tools/chant/e"></script>`
	if got := get(h, "/").Body.String(); got != want {
		t.Errorf("the page is\n%s\nwant\n%s", got, want)
	}
}

func TestOnlyLocalRedirectsGetThePath(t *testing.T) {
	t.Parallel()
	for to, want := range map[string]string{"/": "/tools/chant/", "/runs/1?a=b": "/tools/chant/runs/1?a=b", "https://forge.test/login": "https://forge.test/login"} {
		if got := get(Handler(external, http.RedirectHandler(to, http.StatusSeeOther)), "/").Header().Get("Location"); got != want {
			t.Errorf("%s leads to %s, want %s", to, got, want)
		}
	}
}

func TestALiveLogIsSentAtOnceAndUnchanged(t *testing.T) {
	t.Parallel()
	const event = `data: <a href="/x">` + "\n\n"
	sent := httptest.NewRecorder()
	Handler(external, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprint(w, event)
		if err := http.NewResponseController(w).Flush(); err != nil || !sent.Flushed || sent.Body.String() != event {
			t.Errorf("sent %q, %v", sent.Body, err)
		}
	})).ServeHTTP(sent, httptest.NewRequest(http.MethodGet, "/runs/1/events", nil))
}
