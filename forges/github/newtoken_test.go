package github_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/forges/github"
)

// lateTokens is a GitHub that gives out tokens at once, and answers 404 to them until a time.
type lateTokens struct {
	until time.Time
	tried int
}

func (l *lateTokens) RoundTrip(r *http.Request) (*http.Response, error) {
	token := fmt.Sprintf(`{"token": "new", "expires_at": %q}`, time.Now().Add(time.Hour).Format(time.RFC3339))
	resp, err := canned{"/access_tokens": token, "/installation/repositories": `{"repositories": []}`}.RoundTrip(r)
	if !strings.HasSuffix(r.URL.Path, "/access_tokens") {
		l.tried++
		if time.Now().Before(l.until) {
			resp.StatusCode = http.StatusNotFound
		}
	}
	return resp, err
}

func TestANewTokenIsUsedOnlyOnceItWorks(t *testing.T) {
	t.Parallel()
	app := forgetest.Must(forgetest.Start(t).CreateApp(forgetest.AppOptions{Slug: "chant"}))
	synctest.Test(t, func(t *testing.T) {
		api := &lateTokens{until: time.Now().Add(3 * time.Second)}
		conn := connect(t, github.Config{Instance: instance, AppID: app.ID, PrivateKey: app.PrivateKeyPEM(), Transport: api}).Installation(7).(*github.Conn)
		if _, err := conn.ReadToken(t.Context(), []string{"modules"}); err != nil || time.Now().Before(api.until) {
			t.Errorf("the token for modules came %s too early: %v", time.Until(api.until), err)
		}

		api.until = time.Now().Add(25 * time.Second)
		if _, err := conn.Installed(t.Context()); err == nil || errors.Is(err, forges.ErrNotFound) {
			t.Errorf("a token that does not work yet must not look like a missing object: %v", err)
		}
		must(conn.Installed(t.Context()))(t)
		api.tried = 0
		if must(conn.Installed(t.Context()))(t); api.tried != 1 {
			t.Errorf("a token that has worked costs %d requests", api.tried)
		}
	})
}
