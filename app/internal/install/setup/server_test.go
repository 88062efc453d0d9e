package setup_test

import (
	"bytes"
	"context"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/setup"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

func must[T any](v T, err error) T { return forgetest.Must(v, err) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for start := time.Now(); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > time.Minute {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}

// server is chant serve with no forge in its file.
type server struct {
	t      *testing.T
	url    string
	source config.ServerSource
	stop   func()
	reload chan os.Signal

	mu  sync.Mutex
	log bytes.Buffer
}

func (s *server) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Write(p)
}

func (s *server) output() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.String()
}

func newServer(t *testing.T, file string) *server {
	t.Helper()
	dir := t.TempDir()
	address := "127.0.0.1:" + testenv.Port(t)
	s := &server{t: t, url: "http://" + address, stop: func() {}, reload: make(chan os.Signal)}
	s.source.Path = filepath.Join(dir, "chant.yaml")
	s.source.Set = map[string]string{"listen": address, "stateDir": filepath.Join(dir, "state"), "isolation": "none", "terraform": "none"}
	check(t, os.WriteFile(s.source.Path, []byte(file), 0o600))
	t.Cleanup(func() {
		if s.stop(); t.Failed() {
			t.Log(s.output())
		}
	})
	return s
}

// start runs the server until it has logged something once more.
func (s *server) start(logged string) {
	s.t.Helper()
	before := strings.Count(s.output(), logged)
	ctx, cancel := context.WithCancel(context.WithoutCancel(s.t.Context()))
	done := make(chan error, 1)
	go func() {
		done <- app.Serve(ctx, app.ServeOptions{Source: s.source, Version: "test", Output: s, Reload: s.reload})
	}()
	await(s.t, logged, func() bool { return len(done) > 0 || strings.Count(s.output(), logged) > before })
	if len(done) > 0 {
		s.t.Fatal(<-done)
	}
	s.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			s.t.Error(err)
		}
	})
}

var linkPattern = regexp.MustCompile(`/setup\?token=\w+`)

// link starts the server and returns the link that it prints.
func (s *server) link() string {
	s.t.Helper()
	s.start("/setup?token=")
	links := linkPattern.FindAllString(s.output(), -1)
	return s.url + links[len(links)-1]
}

// newLink is chant setup.
func (s *server) newLink(reset bool) string {
	s.t.Helper()
	return s.url + linkPattern.FindString(must(app.SetupLink(s.t.Context(), s.source, reset)))
}

func (s *server) awaitLog(text string, times int) {
	s.t.Helper()
	await(s.t, text, func() bool { return strings.Count(s.output(), text) >= times })
}

func (s *server) config() *config.Config { return must(setup.Load(s.t.Context(), s.source)) }

// browser keeps cookies, and submits forms with their hidden fields.
type browser struct {
	t      *testing.T
	client *http.Client
	at     *url.URL
	status int
	page   string
}

func newBrowser(t *testing.T) *browser {
	t.Helper()
	return &browser{t: t, client: &http.Client{Jar: must(cookiejar.New(nil)), Transport: &http.Transport{DisableKeepAlives: true}}}
}

func (b *browser) show(resp *http.Response, err error) *browser {
	b.t.Helper()
	check(b.t, err)
	defer resp.Body.Close()
	b.at, b.status, b.page = resp.Request.URL, resp.StatusCode, string(must(io.ReadAll(resp.Body)))
	return b
}

func (b *browser) open(address string) *browser {
	b.t.Helper()
	return b.show(b.client.Get(address))
}

func (b *browser) find(pattern string) string {
	b.t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(b.page)
	if m == nil {
		b.t.Fatalf("%s is not in\n%s", pattern, b.page)
	}
	return html.UnescapeString(m[1])
}

var hiddenField = regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`)

func (b *browser) submit(pairs ...string) *browser {
	b.t.Helper()
	form := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		form.Add(pairs[i], pairs[i+1])
	}
	for _, m := range hiddenField.FindAllStringSubmatch(b.page, -1) {
		form.Add(m[1], html.UnescapeString(m[2]))
	}
	return b.show(b.client.PostForm(must(b.at.Parse(b.find(`<form method="post" action="([^"]*)"`))).String(), form))
}

func (b *browser) shows(status int, texts ...string) *browser {
	b.t.Helper()
	for _, text := range texts {
		if b.status != status || !strings.Contains(html.UnescapeString(b.page), text) {
			b.t.Fatalf("want %d and %q, got %d:\n%s", status, text, b.status, b.page)
		}
	}
	return b
}

// forge is a fake with the repositories acme/infra and acme/apps, which the account chant administers.
type forge struct {
	*forgetest.Forge

	infra, apps *forgetest.Repo
}

func newForge(t *testing.T, start func(forgetest.Options) (*forgetest.Forge, error)) forge {
	t.Helper()
	f := forge{Forge: must(start(forgetest.Options{Dir: t.TempDir()}))}
	t.Cleanup(func() { _ = f.Close() })
	f.infra, f.apps = must(f.CreateRepo("acme", "infra")), must(f.CreateRepo("acme", "apps"))
	f.infra.SetPermission(f.User("chant"), "admin")
	f.apps.SetPermission(f.User("chant"), "admin")
	return f
}

// delivers requires that the server accepts the webhook of a push.
func (f forge) delivers(t *testing.T, repo *forgetest.Repo) {
	t.Helper()
	check(t, f.Quiesce(t.Context()))
	before := len(f.Deliveries())
	must(repo.Commit("main", map[string]string{"README": time.Now().String()}, f.User("alice")))
	check(t, f.Quiesce(t.Context()))
	sent := f.Deliveries()[before:]
	if len(sent) == 0 || sent[0].StatusCode != http.StatusAccepted {
		t.Fatalf("deliveries of a push: %+v", sent)
	}
}

// connect goes from a link to the list of repositories.
func (s *server) connect(link, kind string, f forge, token string) *browser {
	s.t.Helper()
	return newBrowser(s.t).open(link).submit("externalUrl", s.url, "forge", kind).submit("webUrl", f.URL(), "token", token)
}
