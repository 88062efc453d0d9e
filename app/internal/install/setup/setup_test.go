package setup_test

import (
	"bytes"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/internal/install/setup"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/store"
)

const (
	ok      = http.StatusOK
	refused = http.StatusUnprocessableEntity
	serving = "msg=serving"
)

func (s *server) revealsNo(secret string) {
	s.t.Helper()
	c := s.config()
	if strings.Contains(s.output()+c.Redacted(), secret) {
		s.t.Error("a secret is in the log or in the printed configuration")
	}
	check(s.t, filepath.WalkDir(c.StateDir, func(path string, _ fs.DirEntry, _ error) error {
		if data, _ := os.ReadFile(path); bytes.Contains(data, []byte(secret)) {
			s.t.Errorf("a secret is in %s", path)
		}
		return nil
	}))
}

func TestGitHubAppFromManifest(t *testing.T) {
	t.Parallel()
	for org, repo := range map[string]string{"acme": "acme/infra", "": forgetest.SignedIn + "/infra"} {
		t.Run(repo, func(t *testing.T) {
			t.Parallel()
			f, s := newForge(t, forgetest.NewGitHub), newServer(t, "")
			f.User(forgetest.SignedIn)
			if org == "" {
				f.infra = must(f.CreateRepo(forgetest.SignedIn, "infra"))
			}
			f.declare(f.infra)
			b := newBrowser(t).open(s.link()).shows(ok, `value="`+s.url+`"`).submit("externalUrl", s.url+"/", "forge", "github")
			b.submit("webUrl", f.URL(), "organisation", org).shows(ok, `"callback_urls":["`+s.url+`/auth/callback"]`, `"actions":"read"`)
			newBrowser(t).open(s.url+"/setup/github?code=x&state="+b.find(`state=(\w+)`)).shows(http.StatusForbidden, "no setup session")
			other := *b
			other.open(s.url+"/setup/github?code=x&state=wrong").shows(refused, "another setup session")
			b.submit().shows(ok, "Install the app")

			// GitHub reveals the key once, so it must survive a restart.
			s.stop()
			b = newBrowser(t).open(s.link()).submit("externalUrl", s.url, "forge", "keep")
			b.open(b.find(`href="([^"]*/installations/new)"`)).shows(ok, `value="`+repo+`" checked`)
			b.submit("repository", repo).shows(ok, "chant is connected", "Sign in to chant")
			s.awaitLog(serving, 1)
			f.delivers(t, f.infra)
			c := s.config()
			if c.GitHub.AppID == 0 || !c.GitHub.SignIn() || c.ExternalURL != s.url || !slices.Equal(c.Repositories, []string{repo}) {
				t.Errorf("configuration:\n%s", c.Redacted())
			}
			s.revealsNo(strings.Split(string(c.GitHub.PrivateKey.Value()), "\n")[1])
		})
	}
}

func TestTokenForges(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		start  func(forgetest.Options) (*forgetest.Forge, error)
		kind   string
		scopes []string
		signIn bool
	}{
		"gitlab":                  {forgetest.NewGitLab, "gitlab", nil, false},
		"gitea":                   {forgetest.NewGitea, "forgejo", []string{"write:repository", "write:issue", "write:user"}, true},
		"forgejo without sign-in": {forgetest.NewForgejo, "forgejo", []string{"write:repository", "write:issue", "read:user"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, s := newForge(t, tt.start), newServer(t, "")
			token, link := f.ScopedToken(f.User("chant"), tt.scopes...), s.link()
			b := s.connect(link, tt.kind, f, " "+token+"\n")
			again, elsewhere := *b, *b
			b.submit("repository", "acme/infra").shows(ok, "chant is connected")
			s.awaitLog(serving, 1)
			if again.submit("repository", "acme/infra").page != b.page {
				t.Errorf("a second press shows another page:\n%s", again.page)
			}
			elsewhere.client = newBrowser(t).client
			elsewhere.submit("repository", "acme/infra").shows(http.StatusGone, "Setup is closed")
			f.delivers(t, f.infra)
			s.revealsNo(token)
			if s.config().Forges()[0].SignIn() != tt.signIn || strings.Contains(b.page, "pages-token") == tt.signIn {
				t.Fatalf("want sign-in %v, or else a token:\n%s", tt.signIn, b.page)
			}
			if !tt.signIn {
				withToken := strings.Replace(s.url, "://", "://anyone:"+b.find(`id="pages-token">(\w+)`)+"@", 1)
				await(t, "the server to read the repository", func() bool {
					return strings.Contains(newBrowser(t).open(withToken+"/").shows(ok, "Environments").page, "acme/infra")
				})
			}
			// A proxy on the same machine looks like this.
			if anonymous := newBrowser(t).open(s.url + "/"); strings.Contains(anonymous.page, "acme/infra") {
				t.Errorf("the pages are open:\n%s", anonymous.page)
			}
			b.open(link).shows(http.StatusGone, "Setup is closed")
			b.open(s.url+"/setup/repositories").shows(http.StatusGone, "Setup is closed")
			b.open(s.url+"/setup/assets/chant.css").shows(ok, "--paper")

			b.open(s.newLink(false)).submit("externalUrl", s.url, "forge", "keep").shows(ok, `"acme/infra" checked`, `"acme/apps">`)
			b.submit("repository", "acme/infra", "repository", "acme/apps").shows(ok, "chant is connected")
			s.awaitLog(serving, 2)
			f.delivers(t, f.apps)
			if urls := f.infra.WebhookURLs(); !slices.Equal(urls, []string{s.url + "/webhooks/" + tt.kind}) || strings.Contains(b.page, "pages-token") {
				t.Errorf("after a second setup, webhooks: %v\n%s", urls, b.page)
			}
			s.stop()
			s.start(serving)
			f.delivers(t, f.infra)
		})
	}
}

func TestLinksAndFormsAreRefusedClearly(t *testing.T) {
	t.Parallel()
	s := newServer(t, "")
	link, stranger := s.link(), newBrowser(t)
	stranger.open(s.url+"/healthz").shows(ok, "ok").open(s.url+"/readyz").shows(ok, "ready for setup")
	stranger.open(s.url+"/").shows(http.StatusServiceUnavailable, "not set up yet")
	stranger.open(s.url+"/setup").shows(http.StatusForbidden, "no setup session", "chant setup")
	stranger.open(s.url+"/setup?token=").shows(http.StatusForbidden, "not valid")
	stranger.open(link+"X").shows(http.StatusForbidden, "not valid")
	b := newBrowser(t).open(link).shows(ok, "External URL")
	stranger.open(link).shows(http.StatusForbidden, "already used")
	b.open(link).submit("csrf", "wrong", "externalUrl", s.url, "forge", "github").shows(http.StatusForbidden, "does not belong")

	b.open(link).submit("externalUrl", "ftp://example.test", "forge", "github").shows(refused, "http or https address")
	b.submit("externalUrl", s.url, "forge", "keep").shows(refused, "choose a forge")

	next := newBrowser(t).open(s.newLink(false)).shows(ok, "External URL")
	b.open(s.url+"/setup").shows(http.StatusForbidden, "no setup session")
	next.submit("externalUrl", s.url, "forge", "github").submit("webUrl", "github.com").shows(refused, "public external URL")

	s.source.AllowSetup = true
	c := s.config()
	db := must(store.Open(t.Context(), c.DataSource()))
	defer db.Close()
	old := must(setup.Store{DB: db, Config: c}.Link(t.Context(), time.Now().Add(-25*time.Hour)))
	stranger.open(s.url+old).shows(http.StatusForbidden, "has expired")
}

func TestMissingAccessChangesNothing(t *testing.T) {
	t.Parallel()
	f, s := newForge(t, forgetest.NewGitea), newServer(t, "credentials: [{repository: acme/infra, env: prod}]")
	f.apps.SetPermission(f.User("chant"), "write")
	b := s.connect(s.link(), "forgejo", f, "mistyped").shows(refused, "refused the token")
	b.submit("webUrl", f.URL(), "token", "x", "clientId", "only-the-id").shows(refused, "both the client ID")
	const scopes = "write:repository, write:issue, write:user and read:organization"
	b.submit("webUrl", f.URL(), "token", f.ScopedToken(f.User("chant"), "read:issue")).shows(refused, scopes)
	own := f.ScopedToken(f.User("chant"), "write:repository", "read:user")
	b.shows(refused, `name="account" value="chant"`).submit("webUrl", f.URL(), "token", own, "account", "typed").shows(refused, "creating the account typed")
	b.submit("webUrl", f.URL(), "token", own, "account", "chant").shows(ok, `"acme/infra" checked`, "chant acts as the token")
	b.submit("repository", "other/repo").shows(refused, "at least one")
	b.submit("repository", "acme/apps").shows(refused, `credentials[0].repository: "acme/infra" is not among repositories`)
	b.submit("repository", "acme/infra", "repository", "acme/apps").
		shows(refused, "acme/infra: chant needs the scope write:issue", "acme/apps: chant needs administrator access for chant", scopes, "an account to create")
	if len(f.infra.WebhookURLs()) > 0 || strings.Contains(s.output(), serving) {
		t.Error("a refused setup took effect")
	}
}

func TestOtherSourcesTakePrecedence(t *testing.T) {
	t.Parallel()
	f, s := newForge(t, forgetest.NewGitLab), newServer(t, "repositories: [acme/apps]\npages: {token: a-token-from-the-file}")
	s.source.Set["externalUrl"] = s.url
	b := newBrowser(t).open(s.link()).shows(ok, "readonly").submit("externalUrl", "https://ignored.test", "forge", "gitlab")
	b.submit("webUrl", f.URL(), "token", f.Token(f.User("chant")), "clientId", "id", "clientSecret", "file:not-a-reference").
		shows(ok, "configuration sets the repositories").submit().shows(ok, "acme/apps")
	s.awaitLog(serving, 1)
	f.delivers(t, f.apps)
	if c := s.config(); len(c.Notes()) > 0 || string(c.GitLab.ClientSecret.Value()) != "file:not-a-reference" {
		t.Errorf("notes: %v\n%s", c.Notes(), c.Redacted())
	}
	s.stop()
	rotated := f.Token(f.User("chant"))
	s.source.Environ = []string{"CHANT_GITLAB_TOKEN=" + rotated}
	s.start(serving)
	f.delivers(t, f.apps)
	if string(s.config().GitLab.Token.Value()) != rotated || !strings.Contains(s.output(), "override these settings from the setup page: gitlab.token") {
		t.Error("the environment's token is not used, or that is not logged")
	}
}

func TestReplicasNeedTheKey(t *testing.T) {
	t.Parallel()
	replicasNeedTheKey(t, filepath.Join(t.TempDir(), "shared.db"))
}

func replicasNeedTheKey(t *testing.T, database string) {
	t.Helper()
	f, s, replica := newForge(t, forgetest.NewGitLab), newServer(t, ""), newServer(t, "")
	s.source.Set["database"], replica.source.Set["database"] = database, database
	link := s.link()
	serve := func() error { return app.Serve(t.Context(), app.ServeOptions{Source: replica.source, Output: replica}) }
	if err := serve(); err == nil || !strings.Contains(err.Error(), "their key is missing") {
		t.Fatalf("without the key: %v", err)
	}
	replica.source.Set["setupKey"] = strings.Repeat("ab", 32)
	if err := serve(); err == nil || !strings.Contains(err.Error(), "another key") {
		t.Fatalf("with another key: %v", err)
	}
	keyFile := filepath.Join(s.source.Set["stateDir"], "setup.key")
	replica.source.Set["setupKey"] = "file:" + keyFile
	if other := replica.link(); linkPattern.FindString(other) != linkPattern.FindString(link) {
		t.Fatalf("two links: %s and %s", link, other)
	}
	s.connect(link, "gitlab", f, f.Token(f.User("chant"))).submit("repository", "acme/infra").shows(ok, "chant is connected")
	replica.awaitLog(serving, 1)
	if c := replica.config(); !slices.Contains(c.PrivatePaths(), keyFile) {
		t.Errorf("the key is not among %v", c.PrivatePaths())
	}
	replica.stop()
	s.stop()

	check(t, os.Remove(keyFile))
	link = s.newLink(true)
	s.start("/setup?token=")
	if b := newBrowser(t).open(link).shows(ok, "External URL"); strings.Contains(b.page, "Keep the connection") {
		t.Error("the reset left the connection")
	}
}

func TestServerDoesNotStart(t *testing.T) {
	t.Parallel()
	testenv.Sandbox(t)
	shared := t.TempDir()
	check(t, os.WriteFile(filepath.Join(shared, "key"), []byte(strings.Repeat("ab", 32)), 0o644))
	check(t, os.Chmod(filepath.Dir(shared), 0o755))
	const rest = "\nexternalUrl: https://chant.test\nrepositories: [acme/infra]"
	for file, want := range map[string]string{
		"github: {webhookSecrets: [x]}" + rest: "no forge is configured",
		"github: {appId: 7}" + rest:            "appId and privateKey go together",
		"writablePaths: [/nonexistent]":        "/nonexistent is not a directory",
		"externalUrl: chant.test":              "externalUrl: set the http",
		"setupKey: short":                      "setupKey: want a key of 64",
		"setupKey: file:" + shared + "/key\nwritablePaths: [" + shared + "]": "pull request code could read",
	} {
		s := newServer(t, file)
		if strings.Contains(file, shared) {
			s.source.Set["isolation"] = "auto"
		}
		err := app.Serve(t.Context(), app.ServeOptions{Source: s.source, Output: s})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(s.output(), "token=") {
			t.Errorf("%s: %v, want %q and no link", file, err, want)
		}
	}
}
