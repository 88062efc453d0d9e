package setup_test

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestReleasedSettingsStillLoad(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"github", "gitlab"} {
		// The generator of the fixtures runs this file in the source tree of the release.
		if dir := os.Getenv("WRITE_SETUP"); dir != "" {
			newServer(t, "").writeFixture(kind, filepath.Join(dir, kind))
			continue
		}
		for _, release := range []string{"ec6d493", "7da1af66", "ff5245b1", "fe3da051", "8deae10d"} {
			t.Run(release+"/"+kind, func(t *testing.T) {
				t.Parallel()
				s := releasedServer(t, release, kind)
				c := s.config()
				if c.NeedsSetup() {
					t.Fatal("the server asks for a new setup")
				}
				var released map[string]string
				check(t, json.Unmarshal(s.stateFile("hashes.json"), &released))
				for name, hash := range hashes(c) {
					if hash != released[name] {
						t.Errorf("%s differs from the value that the release loaded", name)
					}
				}
			})
		}
	}
}

// releasedServer returns a server whose state directory is a copy of a fixture.
func releasedServer(t *testing.T, release, name string) *server {
	t.Helper()
	s := newServer(t, "")
	state := s.source.Set["stateDir"]
	check(t, os.CopyFS(state, os.DirFS("../../../../cmd/chant/testdata/released/"+release+"/setup/"+name)))
	database := must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(s.stateFile("chant.db.gz"))))))
	check(t, os.WriteFile(filepath.Join(state, "chant.db"), database, 0o600))
	check(t, os.Chmod(filepath.Join(state, "setup.key"), 0o600))
	return s
}

func (s *server) stateFile(name string) []byte {
	return must(os.ReadFile(filepath.Join(s.source.Set["stateDir"], name)))
}

// hashes identifies each setting of a setup, so that the fixtures hold no secret in plain text.
func hashes(c *config.Config) map[string]string {
	f := c.Forges()[0]
	values := map[string]string{
		"externalUrl": c.ExternalURL, "repositories": strings.Join(c.Repositories, ","), "pages.token": string(c.Pages.Token.Value()),
		"webUrl": f.WebURL, "apiUrl": f.APIURL, "appId": strconv.FormatInt(f.AppID, 10), "privateKey": string(f.PrivateKey.Value()),
		"token": string(f.Token.Value()), "webhookSecret": string(f.WebhookSecrets[0].Value()),
		"clientId": f.ClientID, "clientSecret": string(f.ClientSecret.Value()),
	}
	for name, value := range values {
		values[name] = fmt.Sprintf("%x", sha256.Sum256([]byte(value)))
	}
	return values
}

// writeFixture completes a setup with dir as the state directory.
func (s *server) writeFixture(kind, dir string) {
	s.t.Helper()
	s.source.Set["stateDir"] = dir
	var b *browser
	if kind == "github" {
		f := newForge(s.t, forgetest.NewGitHub)
		f.User(forgetest.SignedIn)
		b = newBrowser(s.t).open(s.link()).submit("externalUrl", s.url, "forge", kind).submit("webUrl", f.URL(), "organisation", "acme").submit()
		b.open(b.find(`href="([^"]*/installations/new)"`))
	} else {
		f := newForge(s.t, forgetest.NewGitLab)
		b = s.connect(s.link(), kind, f, f.Token(f.User("chant")))
	}
	b.submit("repository", "acme/infra", "repository", "acme/apps").shows(ok, "chant is connected")
	s.awaitLog(serving, 1)
	s.stop()
	check(s.t, os.WriteFile(filepath.Join(dir, "hashes.json"), must(json.MarshalIndent(hashes(s.config()), "", "  ")), 0o600))
}
