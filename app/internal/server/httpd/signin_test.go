package httpd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

const operatorToken = "the operator's token"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// site is a server with sign-in, and a fake of its forge.
type site struct {
	forges.Forge // only Access, Permission and TeamMember are called

	t        *testing.T
	db       *store.DB
	kind     engine.ForgeKind
	instance engine.Instance
	config   *config.Config
	url      string
	ticks    chan time.Time

	mu          sync.Mutex
	server      *Server
	now         time.Time
	login       string                       // who is signed in on the forge; empty denies the authorization
	codes       map[string]url.Values        // unused codes, with their requests
	permissions map[string]forges.Permission // by "LOGIN REPOSITORY"
	disabled    string                       // a login whose tokens the forge refuses
	forgeErr    error
	teamErr     error
	presses     []commands.Press
	offers      commands.Offers
	offersErr   error
}

func newSite(t *testing.T, kind engine.ForgeKind) *site {
	t.Helper()
	return startSite(t, kind, httptest.NewServer)
}

// startSite puts the forge on another host than the server, so that a browser applies the rules of cookies between sites.
func startSite(t *testing.T, kind engine.ForgeKind, serve func(http.Handler) *httptest.Server) *site {
	t.Helper()
	s := &site{
		t: t, db: sqltest.Open(t), kind: kind, now: time.Now(), ticks: make(chan time.Time),
		codes: map[string]url.Values{}, permissions: map[string]forges.Permission{},
	}
	front := serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var h http.Handler
		s.locked(func() { h = s.server.Handler() })
		h.ServeHTTP(w, r)
	}))
	forge := httptest.NewServer(http.HandlerFunc(s.serveForge))
	t.Cleanup(func() { front.Close(); forge.Close() })
	prefix := "CHANT_" + strings.ToUpper(string(kind))
	var err error
	s.config, err = config.Load(config.ServerSource{Source: config.Source{Environ: []string{
		"CHANT_EXTERNAL_URL=" + front.URL, "CHANT_REPOSITORIES=acme/infra", "CHANT_LISTEN=:8080", prefix + "_WEB_URL=" + strings.Replace(forge.URL, "127.0.0.1", "localhost", 1),
		prefix + "_TOKEN=t", prefix + "_WEBHOOK_SECRETS=s", prefix + "_CLIENT_ID=id", prefix + "_CLIENT_SECRET=secret",
	}}})
	must(t, err)
	s.url, s.instance = front.URL, s.config.Forges()[0].Instance
	s.restart(operatorToken)
	return s
}

func (s *site) locked(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

func (s *site) advance(d time.Duration) { s.locked(func() { s.now = s.now.Add(d) }) }

func (s *site) offer(o commands.Offers, err error) {
	s.locked(func() { s.offers, s.offersErr = o, err })
}

// restart replaces the server with one that shares only its database, like another replica.
func (s *site) restart(token string) {
	renderer, err := pages.New()
	must(s.t, err)
	now := func() (now time.Time) { s.locked(func() { now = s.now }); return now }
	server := &Server{
		Pages: renderer, Repos: store.NewRepos(s.db), Facts: storage.New(s.db, time.Now), Deliveries: store.NewDeliveries(s.db), Reports: store.NewReports(s.db),
		Loopback: true, PagesToken: []byte(token), ReportsToken: []byte("reports"), Log: slog.New(slog.DiscardHandler),
		Listed:  func() []Listed { return []Listed{{Name: "acme/unresolved"}} },
		Ready:   func(context.Context) error { return errors.New("unresolved") },
		Ticks:   func() (<-chan time.Time, func()) { return s.ticks, func() {} },
		Metrics: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "unresolved") }),
		SignIn: &signin.Service{
			Providers: []signin.Provider{signin.NewProvider(s.config.Forges()[0], s.url)}, ExternalURL: s.url, Sessions: store.NewSessions(s.db), Now: now,
		},
		Permissions: &signin.Permissions{Now: now, Forge: func(context.Context, engine.Repo) (forges.Forge, error) { return s, nil }},
		Press: func(_ context.Context, _ string, p commands.Press) (string, error) {
			s.locked(func() { s.presses = append(s.presses, p) })
			return "", nil
		},
		Offers: func(context.Context, string, commands.Press) (o commands.Offers, err error) {
			s.locked(func() { o, err = s.offers, s.offersErr })
			return o, err
		},
	}
	s.locked(func() { s.server = server })
}

func (s *site) Permission(_ context.Context, repo engine.Repo, login string) (p forges.Permission, err error) {
	s.locked(func() { p, err = s.permissions[login+" "+repo.Name], s.forgeErr })
	return p, err
}

func (s *site) Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, forges.Permission, error) {
	permission, err := s.Permission(ctx, repo, who.Login)
	return who, permission, err
}

// serveForge is the OAuth flow as each forge documents it.
func (s *site) serveForge(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	api := map[engine.ForgeKind]struct{ authorize, token, user, field, scope string }{
		engine.GitHub:  {"/login/oauth/authorize", "/login/oauth/access_token", "/api/v3/user", "login", ""},
		engine.GitLab:  {"/oauth/authorize", "/oauth/token", "/api/v4/user", "username", "read_user"},
		engine.Forgejo: {"/login/oauth/authorize", "/login/oauth/access_token", "/api/v1/user", "login", "read:user"},
	}[s.kind]
	w.Header().Set("Content-Type", "application/json")
	switch q := r.URL.Query(); r.URL.Path {
	case api.authorize:
		back := url.Values{"state": {q.Get("state")}, "error": {"access_denied"}}
		if s.login != "" && q.Get("client_id") == "id" && q.Get("scope") == api.scope && q.Get("code_challenge_method") == "S256" {
			code := rand.Text()
			s.codes[code], back = q, url.Values{"state": {q.Get("state")}, "code": {code}}
		}
		http.Redirect(w, r, s.url+"/auth/callback?"+back.Encode(), http.StatusFound)
	case api.token:
		s.serveToken(w, r)
	case api.user:
		login, found := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer token-of-")
		if !found {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		if login == s.disabled {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		fmt.Fprintf(w, `{"id":1,%q:%q}`, api.field, login)
	default:
		http.NotFound(w, r)
	}
}

func (s *site) serveToken(w http.ResponseWriter, r *http.Request) {
	asked := s.codes[r.FormValue("code")]
	delete(s.codes, r.FormValue("code"))
	valid := r.FormValue("client_secret") == "secret" && r.FormValue("redirect_uri") == s.url+"/auth/callback" &&
		asked.Get("code_challenge") == oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier"))
	if s.kind == engine.GitHub { // a form, and status 200 for errors too
		w.Header().Set("Content-Type", "application/x-www-form-urlencoded")
		fmt.Fprint(w, map[bool]string{true: "token_type=bearer&access_token=token-of-" + s.login, false: "error=bad_verification_code"}[valid])
		return
	}
	if !valid {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error":"invalid_grant"}`)
		return
	}
	fmt.Fprintf(w, `{"token_type":"bearer","access_token":"token-of-%s","expires_in":3600}`, s.login)
}

// visitor is a browser without scripts.
type visitor struct {
	site   *site
	client *http.Client
	token  string
}

type response struct {
	status     int
	body, path string
}

func (s *site) visitor() *visitor {
	jar, err := cookiejar.New(nil)
	must(s.t, err)
	return &visitor{site: s, client: &http.Client{Jar: jar}}
}

func (v *visitor) open(method, path string, form url.Values) *http.Response {
	v.site.t.Helper()
	req, err := http.NewRequestWithContext(v.site.t.Context(), method, v.site.url+strings.TrimPrefix(path, v.site.url), strings.NewReader(form.Encode()))
	must(v.site.t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if v.token != "" {
		req.SetBasicAuth("", v.token)
	}
	resp, err := v.client.Do(req)
	must(v.site.t, err)
	return resp
}

func (v *visitor) do(method, path string, form url.Values) response {
	v.site.t.Helper()
	resp := v.open(method, path, form)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	must(v.site.t, err)
	return response{resp.StatusCode, string(body), resp.Request.URL.RequestURI()}
}

func (v *visitor) get(path string) response { return v.do(http.MethodGet, path, nil) }

func (r response) want(t *testing.T, status int, text string) {
	t.Helper()
	if r.status != status || !strings.Contains(r.body, text) {
		t.Errorf("%s: status %d, want %d with %q:\n%s", r.path, r.status, status, text, r.body)
	}
}

func (r response) find(pattern string) string {
	if m := regexp.MustCompile(pattern).FindStringSubmatch(r.body); m != nil {
		return html.UnescapeString(m[1])
	}
	return ""
}

func (v *visitor) csrf() string { return v.get("/").find(`name="csrf" value="(\w+)"`) }

// signIn asks for a page, and follows its sign-in link.
func (v *visitor) signIn(login, path string) response {
	v.site.locked(func() { v.site.login = login })
	return v.get(v.get(path).find(`class="primary" href="([^"]+)"`))
}

func (s *site) signedIn(login string) *visitor {
	v := s.visitor()
	v.signIn(login, "/").want(s.t, http.StatusOK, "<span>"+login+"</span>")
	return v
}

func TestSignInWithEachForge(t *testing.T) {
	t.Parallel()
	for _, kind := range []engine.ForgeKind{engine.GitHub, engine.GitLab, engine.Forgejo} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, kind)
			v := s.visitor()
			v.signIn("", "/").want(t, http.StatusForbidden, "You did not authorize chant")
			page := v.signIn("alice", "/runs?before=9")
			if page.want(t, http.StatusOK, "<span>alice</span>"); page.path != "/runs?before=9" {
				t.Errorf("returned to %s", page.path)
			}

			other := s.visitor()
			callback := other.beginSignIn()
			s.visitor().get(callback).want(t, http.StatusBadRequest, "another browser")
			other.get(strings.Replace(callback, "state=", "state=x", 1)).want(t, http.StatusBadRequest, "Sign in again")
			other.get(strings.Replace(callback, "code=", "code=x", 1)).want(t, http.StatusBadGateway, "did not confirm")
			other.get(callback).want(t, http.StatusBadRequest, "already used")
			other.get("/").want(t, http.StatusUnauthorized, "Sign in with")

			callback = other.beginSignIn()
			s.restart("")
			other.get(callback).want(t, http.StatusOK, "<span>alice</span>")
		})
	}
}

// beginSignIn returns the callback that the forge redirects to, without following it.
func (v *visitor) beginSignIn() (callback string) {
	v.client.CheckRedirect = func(req *http.Request, _ []*http.Request) error {
		if req.URL.Path != signin.CallbackPath {
			return nil
		}
		callback = req.URL.String()
		return http.ErrUseLastResponse
	}
	v.get("/auth/sign-in?forge=" + v.site.instance.Host)
	v.client.CheckRedirect = nil
	return callback
}

func TestSessionSurvivesARestartUntilItExpiresOrSignsOut(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.Forgejo)
	alice, bob := s.signedIn("alice"), s.signedIn("bob")
	s.restart("")
	s.visitor().get("/").want(t, http.StatusUnauthorized, "Sign in with") // although on loopback
	alice.get("/metrics").want(t, http.StatusForbidden, "For operators only")

	address, err := url.Parse(s.url)
	must(t, err)
	copied := s.visitor()
	copied.client.Jar.SetCookies(address, bob.client.Jar.Cookies(address))
	bob.do(http.MethodPost, "/auth/sign-out", url.Values{"csrf": {bob.csrf()}}).want(t, http.StatusUnauthorized, "Sign in with")
	copied.get("/").want(t, http.StatusUnauthorized, "has expired")

	s.advance(signin.Lifetime - time.Second)
	alice.get("/").want(t, http.StatusOK, "<span>alice</span>")
	s.advance(time.Second)
	alice.get("/").want(t, http.StatusUnauthorized, "Your sign-in has expired")
}

func TestADisabledAccountLosesItsSession(t *testing.T) {
	t.Parallel()
	for _, kind := range []engine.ForgeKind{engine.GitHub, engine.Forgejo} {
		s := newSite(t, kind)
		reading, pressing := s.signedIn("alice"), s.signedIn("alice")
		csrf := pressing.csrf()
		s.locked(func() { s.disabled = "alice" })
		pressing.do(http.MethodPost, "/pulls/1/retry", url.Values{"csrf": {csrf}}).want(t, http.StatusUnauthorized, "Sign in with")
		s.advance(signin.PermissionAge)
		reading.get("/").want(t, http.StatusUnauthorized, "Sign in with")

		s.locked(func() { s.disabled = "" })
		reading.get("/").want(t, http.StatusUnauthorized, "Sign in with")
	}
}
