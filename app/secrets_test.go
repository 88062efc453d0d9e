//go:build e2e || soak

package app

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/forges/forgetest"
)

// startBehindProxy wires a server that has a public externalUrl, and neither a token nor sign-in.
func startBehindProxy(t *testing.T, stateDir, database string) (s *Server, log string) {
	t.Helper()
	c := forgetest.Must(config.Load(config.ServerSource{Source: config.Source{Set: map[string]string{
		"externalUrl": "https://chant.example.com", "repositories": "acme/infra", "stateDir": stateDir, "database": database,
		"isolation": "none", "terraform": "none", "forgejo.webUrl": "http://127.0.0.1:1", "forgejo.token": "t", "forgejo.webhookSecrets": "s",
	}}}))
	var logged bytes.Buffer
	s = forgetest.Must(New(t.Context(), c, "test", slog.New(slog.NewTextHandler(&logged, nil))))
	t.Cleanup(func() { _ = s.db.Close() })
	s.lock.Unlock()
	return s, logged.String()
}

func visit(s *Server, path, token string) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodGet, "http://127.0.0.1:8080"+path, nil)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	got := httptest.NewRecorder()
	s.serveHTTP(got, request)
	return got
}

func TestAPublicServerGeneratesItsToken(t *testing.T) {
	t.Parallel()
	stateDir := t.TempDir()
	database := filepath.Join(t.TempDir(), "chant.db")
	s, log := startBehindProxy(t, stateDir, database)
	file := filepath.Join(stateDir, "pages.token")
	token := string(forgetest.Must(os.ReadFile(file)))
	if mode := forgetest.Must(os.Stat(file)).Mode().Perm(); mode != 0o600 || len(token) < 16 {
		t.Fatalf("the file has mode %o and %d characters", mode, len(token))
	}
	if !strings.Contains(log, file) || strings.Contains(log, token) {
		t.Errorf("the log must have the file's path, and not its content:\n%s", log)
	}
	for _, path := range []string{"/runs", "/metrics", "/api/v1/runs"} {
		refused := visit(s, path, "")
		if refused.Code != http.StatusUnauthorized || !strings.Contains(refused.Body.String(), "pages.token") {
			t.Errorf("%s without the token: %d %s", path, refused.Code, refused.Body)
		}
		if got := visit(s, path, token); got.Code != http.StatusOK {
			t.Errorf("%s with the token: %d %s", path, got.Code, got.Body)
		}
	}

	for name, again := range map[string]struct{ stateDir, database string }{
		"a restart":       {stateDir, database},
		"another replica": {t.TempDir(), database},
		"a lost database": {stateDir, filepath.Join(t.TempDir(), "chant.db")},
	} {
		next, _ := startBehindProxy(t, again.stateDir, again.database)
		kept := string(forgetest.Must(os.ReadFile(filepath.Join(again.stateDir, "pages.token"))))
		if kept != token || visit(next, "/runs", token).Code != http.StatusOK {
			t.Errorf("%s has another token", name)
		}
	}
	other, _ := startBehindProxy(t, t.TempDir(), filepath.Join(t.TempDir(), "chant.db"))
	if got := visit(other, "/runs", token); got.Code != http.StatusUnauthorized {
		t.Errorf("another installation answers the token with %d", got.Code)
	}
}
