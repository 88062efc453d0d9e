//go:build e2e || soak

package app

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/forges/forgetest"
)

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// configured loads a configuration that lists some repositories, and connects to its forge.
func configured(t *testing.T, repositories, more string) (*config.Config, connections) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "chant.yaml")
	writeFile(t, path, "externalUrl: https://chant.example.com\nrepositories: ["+repositories+"]\n"+more)
	c := forgetest.Must(config.Load(config.ServerSource{Source: config.Source{Path: path}}))
	return c, forgetest.Must(connect(c, direct))
}

// refusedAfterReload gives a repository another token in newer settings, and checks that older work gets it too.
func refusedAfterReload(t *testing.T) {
	t.Parallel()
	withToken := func(token string) connections {
		_, connected := configured(t, "acme/infra", "forgejo: {webUrl: 'https://forge.test', token: "+token+", webhookSecrets: [s]}\n")
		return connected
	}
	first, second, third := withToken("first"), withToken("second"), withToken("third")
	first.follow(second)
	second.follow(third)
	if token := first[0].token; !token.reread() || token.in("token first") != "token third" {
		t.Error("work from before two reloads has not got the newest token")
	}

	shared, repo := newClones(t.TempDir(), ""), engine.Repo{Instance: first[0].instance}
	sending := func(header string) func(engine.Repo) git.Auth {
		return func(engine.Repo) git.Auth {
			return git.Auth{Header: func(context.Context) (string, error) { return header, nil }}
		}
	}
	shared.authorize(repo.Instance, sending("first"))
	opened := shared.newestAuth(repo, git.Auth{})
	shared.authorize(repo.Instance, sending("second"))
	if header := forgetest.Must(opened.Header(t.Context())); header != "second" {
		t.Errorf("an open clone sends %q", header)
	}
}

func TestARefusedTokenIsReadAgain(t *testing.T) {
	t.Parallel()
	t.Run("after a reload", refusedAfterReload)
	forge := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "token second" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		io.Copy(w, r.Body)
	}))
	t.Cleanup(forge.Close)
	file := filepath.Join(t.TempDir(), "token")
	writeFile(t, file, "first\n")
	c, _ := configured(t, "acme/infra", fmt.Sprintf("forgejo: {webUrl: %q, token: 'file:%s', webhookSecrets: [s]}\n", forge.URL, file))
	token := newRotating(c.Forgejo.Token)
	client := http.Client{Transport: reauthenticating{next: forge.Client().Transport, token: token, refused: func() { token.reread() }}}
	for _, step := range []struct {
		file string
		want int
	}{{"first", http.StatusUnauthorized}, {"", http.StatusUnauthorized}, {"second\n", http.StatusOK}, {"not read while the last one works", http.StatusOK}} {
		writeFile(t, file, step.file)
		req := forgetest.Must(http.NewRequestWithContext(t.Context(), http.MethodPost, forge.URL, strings.NewReader("body")))
		req.Header.Set("Authorization", "token first")
		resp := forgetest.Must(client.Do(req))
		if body := forgetest.Must(io.ReadAll(resp.Body)); resp.StatusCode != step.want || string(body) != "body" {
			t.Errorf("with %q in the file: %d %q, want %d", step.file, resp.StatusCode, body, step.want)
		}
		resp.Body.Close()
	}
}

func TestEveryForgeUsesAReplacedTokenForItsAPIAndGit(t *testing.T) {
	t.Parallel()
	for kind, start := range map[string]func(forgetest.Options) (*forgetest.Forge, error){"github": forgetest.NewGitHub, "gitlab": forgetest.NewGitLab, "forgejo": forgetest.NewGitea} {
		f := forgetest.Must(start(forgetest.Options{Dir: t.TempDir()}))
		t.Cleanup(func() { _ = f.Close() })
		forgetest.Must(f.CreateRepo("acme", "infra")).SetPermission(f.User("chant"), "admin")
		file, token := filepath.Join(t.TempDir(), "token"), f.Token(f.User("chant"))
		writeFile(t, file, "revoked")
		settings := fmt.Sprintf("%s: {webUrl: %q, apiUrl: %q, token: 'file:%s', webhookSecrets: [s]}\n", kind, f.URL(), f.APIURL(), file)
		c, forAPI := configured(t, "acme/infra", settings)
		_, forGit := configured(t, "acme/infra", settings)
		writeFile(t, file, token)

		repo := forgetest.Must(c.Named("acme/infra"))
		if _, _, err := forgetest.Must(forAPI.For(t.Context(), repo)).Repository(t.Context(), repo); err != nil {
			t.Errorf("%s: %v", kind, err)
		}
		auth := (&sites{forges: forGit}).gitAuth(repo)
		if !auth.Refused() || auth.Refused() {
			t.Errorf("%s: git is not repeated exactly once", kind)
		}
		basic := strings.TrimPrefix(forgetest.Must(auth.Header(t.Context())), "Authorization: Basic ")
		if !strings.HasSuffix(string(forgetest.Must(base64.StdEncoding.DecodeString(basic))), ":"+token) {
			t.Errorf("%s: git does not get the new token", kind)
		}
	}
}

func TestAnAppUsesAReplacedPrivateKey(t *testing.T) {
	t.Parallel()
	f := forgetest.Must(forgetest.NewGitHub(forgetest.Options{Dir: t.TempDir()}))
	t.Cleanup(func() { _ = f.Close() })
	forgetest.Must(f.CreateRepo("acme", "infra"))
	bot := forgetest.Must(f.CreateApp(forgetest.AppOptions{Slug: "chant"}))
	forgetest.Must(bot.Install("acme"))
	file := filepath.Join(t.TempDir(), "key")
	revoked := x509.MarshalPKCS1PrivateKey(forgetest.Must(rsa.GenerateKey(rand.Reader, 1024)))
	writeFile(t, file, string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: revoked})))
	c, forges := configured(t, "acme/infra", fmt.Sprintf("github: {webUrl: %q, apiUrl: %q, appId: %d, privateKey: 'file:%s', webhookSecrets: [s]}\n", f.URL(), f.APIURL(), bot.ID, file))
	writeFile(t, file, string(bot.PrivateKeyPEM()))
	repo := forgetest.Must(c.Named("acme/infra"))
	if _, err := forges.For(t.Context(), repo); err == nil {
		t.Fatal("the forge accepts the revoked key")
	}
	if _, err := forges.For(t.Context(), repo); err != nil {
		t.Error(err)
	}
}
