package git

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

const testToken = "forge-token-$(0123456789)%s"

func basicAuth(pair string) string { return "Basic " + base64.StdEncoding.EncodeToString([]byte(pair)) }

func checkoutWith(t *testing.T, dir string, access Access) *Clone {
	t.Helper()
	c := must[*Clone](t)(Existing(t.Context(), dir, access))
	c.cmd.env = append(c.cmd.env, "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_NOSYSTEM=1", "GIT_ASKPASS=")
	if err := c.repo.locate(t.Context()); err != nil { // again, without this machine's configuration
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestTokenIsUsedWhereTheCheckoutHasNoCredentials(t *testing.T) {
	t.Parallel()
	const token, own, job = tokenUser + ":" + testToken, "me:own", "gitlab-ci-token:job"
	for name, tt := range map[string]struct{ key, value, fetch, push string }{
		"none":           {"core.abbrev", "12", token, token},
		"empty helper":   {"credential.helper", "store --file=stored", token, token},
		"own helper":     {"credential.helper", "!printf 'username=me\\npassword=own\\n' #", own, own},
		"own header":     {"http.http://HOST.extraheader", "AUTHORIZATION: " + basicAuth(own), own, own},
		"own URL":        {"remote.origin.url", "http://" + own + "@HOST", own, own},
		"GitLab URL":     {"remote.origin.url", "http://" + job + "@HOST", job, token},
		"GitLab rewrite": {"url.http://" + job + "@HOST.insteadOf", "http://HOST", job, token},
		"GitLab helper":  {"credential.helper", "!printf 'username=gitlab-ci-token\\npassword=job\\n' #", job, token},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remote, dir := gittest.Bare(t), gittest.Bare(t)
			sha, server := write(t, remote, "main", "a", "1"), gittest.Serve(t, remote)
			host := strings.NewReplacer("HOST", strings.TrimPrefix(server.URL, "http://"))
			gittest.Run(t, dir, "remote", "add", "origin", server.URL)
			gittest.Run(t, dir, "config", host.Replace(tt.key), host.Replace(tt.value))
			c := checkoutWith(t, dir, Access{Server: server.URL, Token: testToken})
			server.Require(basicAuth(tt.fetch))
			if err := c.Fetch(t.Context()); err != nil {
				t.Fatal(err)
			}
			server.Require(basicAuth(tt.push))
			if err := c.PushRef(t.Context(), sha, "refs/heads/new", ""); err != nil {
				t.Fatal(err)
			}
			if _, err := os.Stat(filepath.Join(dir, "stored")); err == nil {
				t.Error("the user's credential helper stored the token")
			}
		})
	}
}

func TestAnAskpassProgramCountsAsCredentials(t *testing.T) {
	t.Parallel()
	dir, server := gittest.Bare(t), gittest.Serve(t, gittest.Bare(t))
	gittest.Run(t, dir, "remote", "add", "origin", server.URL)
	gittest.Hook(t, dir, "askpass", "echo own")
	c := checkoutWith(t, dir, Access{Server: server.URL, Token: testToken})
	c.cmd.env = append(c.cmd.env, "GIT_ASKPASS="+filepath.Join(dir, "hooks", "askpass"))
	server.Require(basicAuth("own:own"))
	if err := c.Fetch(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestTokenGoesOnlyToTheForge(t *testing.T) {
	t.Parallel()
	top, leaf := gittest.Bare(t), gittest.Bare(t)
	forge, other := gittest.Serve(t, leaf), gittest.Serve(t, leaf)
	forge.Require(basicAuth(tokenUser + ":" + testToken))
	other.Require(basicAuth(tokenUser + ":" + testToken))
	content := write(t, leaf, "main", "a", "1")
	onForge, elsewhere := pin(t, top, "../", content), pin(t, top, other.URL, content)
	gittest.Run(t, top, "remote", "add", "origin", forge.URL+"top.git")
	access := Access{Server: forge.URL, Token: testToken}
	c := checkoutWith(t, top, access)
	wantFiles(t, c, onForge, map[string]string{"mods/sub/a": "1"})
	wantContentError(t, c, elsewhere, "mods/sub", "could not read Username")

	moved := httptest.NewServer(http.RedirectHandler(other.URL+"info/refs?service=git-upload-pack", http.StatusFound))
	defer moved.Close()
	access.Server = moved.URL
	for _, remote := range []string{other.URL, moved.URL} {
		gittest.Run(t, top, "remote", "set-url", "origin", remote)
		if err := checkoutWith(t, top, access).Fetch(t.Context()); err == nil || !strings.Contains(err.Error(), "could not read Username") {
			t.Errorf("fetching %s: got %v, want no credentials", remote, err)
		}
	}
}

func TestTokenFetchesLFSContent(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "git-lfs")
	oid := fmt.Sprintf("%x", sha256.Sum256([]byte("real")))
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/vnd.git-lfs+json")
		switch _, password, _ := r.BasicAuth(); {
		case strings.Join(r.Header.Values("Authorization"), ",") == "Bearer download":
			_, _ = w.Write([]byte("real"))
		case password == testToken:
			_, _ = fmt.Fprintf(w, `{"objects":[{"oid":%q,"size":4,"actions":{"download":{"href":"http://%s/a.git/object","header":{"Authorization":"Bearer download"}}}}]}`, oid, r.Host)
		default:
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer web.Close()
	repo := gittest.Bare(t)
	sha := write(t, repo, "main", ".gitattributes", "*.bin filter=lfs -text\n", "a.bin", "version https://git-lfs.github.com/spec/v1\noid sha256:"+oid+"\nsize 4\n")
	gittest.Run(t, repo, "remote", "add", "origin", web.URL+"/a.git")
	wantFiles(t, checkoutWith(t, repo, Access{Server: web.URL, Token: testToken}), sha, map[string]string{"a.bin": "real"})
}

func TestCheckoutOfAnotherUserMustBeTrusted(t *testing.T) {
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	dir := t.TempDir()
	gittest.Run(t, dir, "init", "-q")
	t.Setenv("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1")
	if _, err := Existing(t.Context(), dir, Access{}); err == nil {
		t.Error("an untrusted checkout was opened")
	}
	checkoutWith(t, dir, Access{Trusted: true})
}

func TestAccountCommitsUnlessAnIdentityIsConfigured(t *testing.T) {
	t.Parallel()
	dir := gittest.Bare(t)
	access := Access{Account: func(context.Context) (Person, error) { return Person{"bot", "bot@example.com"}, nil }}
	for _, want := range []string{"bot@example.com", "me@example.com"} {
		c := checkoutWith(t, dir, access)
		c.process = nil
		if got := must[Person](t)(c.Identity(t.Context())); got.Email != want {
			t.Errorf("committer is %s, want %s", got.Email, want)
		}
		gittest.Run(t, dir, "config", "user.email", "me@example.com")
	}
}
