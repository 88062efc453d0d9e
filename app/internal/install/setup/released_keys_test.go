package setup_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/install/setup"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/sql/sqltest"
)

// publicKeys is what a cloud sees of an issuer.
type publicKeys struct {
	Published jose.JSONWebKeySet `json:"published"`
	Signing   string             `json:"signing"`
}

func TestReleasedOIDCKeysStillSign(t *testing.T) {
	t.Parallel()
	// The generator of the fixtures runs this file in the source tree of the release.
	if dir := os.Getenv("WRITE_SETUP"); dir != "" {
		newServer(t, "").writeKeys(filepath.Join(dir, "oidc"))
		return
	}
	for _, release := range []string{"7da1af66", "ff5245b1", "fe3da051", "8deae10d"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			keysStillSign(t, release)
		})
	}
}

func keysStillSign(t *testing.T, release string) {
	t.Helper()
	s := releasedServer(t, release, "oidc")
	var released publicKeys
	check(t, json.Unmarshal(s.stateFile("keys.json"), &released))
	if got, want := must(json.Marshal(s.publicKeys())), must(json.Marshal(released)); !slices.Equal(got, want) {
		t.Errorf("the keys are\n%s\nand the release had\n%s", got, want)
	}

	check(t, app.RotateKeys(t.Context(), s.source, false))
	rotated := s.publicKeys()
	if next := released.Published.Keys[0].KeyID; rotated.Signing != next {
		t.Errorf("after a rotation %s signs, want %s, which the release published", rotated.Signing, next)
	}
	if len(rotated.Published.Key(released.Signing)) == 0 {
		t.Error("after a rotation the tokens of the release's key are invalid")
	}
}

// publicKeys starts an issuer as the server does, and verifies one token with the keys that it publishes.
func (s *server) publicKeys() (keys publicKeys) {
	t := s.t
	t.Helper()
	c := s.config()
	db := sqltest.OpenAt(t, c.DataSource())
	issuer := &credentials.Issuer{URL: c.ExternalURL, DB: db, Key: setup.Store{DB: db, Config: c}.Key}
	check(t, issuer.Prepare(t.Context()))
	response := httptest.NewRecorder()
	issuer.Serve(http.NotFoundHandler()).ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/.well-known/jwks.json", nil))
	check(t, json.Unmarshal(response.Body.Bytes(), &keys.Published))

	pairs, done, err := issuer.Login(t.Context(), config.CredentialsSet{AWSRole: "role"}, stage.Access{Kind: stage.ForPlan}, nil)
	check(t, err)
	defer done()
	var file string
	for _, pair := range pairs {
		if value, ok := strings.CutPrefix(pair, "AWS_WEB_IDENTITY_TOKEN_FILE="); ok {
			file = value
		}
	}
	token := must(jose.ParseSignedCompact(string(must(os.ReadFile(file))), []jose.SignatureAlgorithm{jose.RS256}))
	must(token.Verify(keys.Published))
	keys.Signing = token.Signatures[0].Header.KeyID
	return keys
}

// writeKeys leaves a next, a signing and a previous key, with dir as the state directory.
func (s *server) writeKeys(dir string) {
	s.t.Helper()
	s.writeFixture("gitlab", dir)
	for range 2 {
		check(s.t, app.RotateKeys(s.t.Context(), s.source, false))
	}
	check(s.t, os.WriteFile(filepath.Join(dir, "keys.json"), must(json.MarshalIndent(s.publicKeys(), "", "  ")), 0o600))
}
