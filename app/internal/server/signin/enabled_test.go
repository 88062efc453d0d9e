package signin

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"golang.org/x/oauth2"
)

func TestOnlyTheCookieOpensAGrant(t *testing.T) {
	t.Parallel()
	grant, err := sealGrant("cookie", &oauth2.Token{AccessToken: "access"})
	if err != nil {
		t.Fatal(err)
	}
	if token, err := openGrant("cookie", grant); err != nil || token.AccessToken != "access" {
		t.Errorf("with the cookie: %v", err)
	}
	if _, err := openGrant(derive("session", "cookie"), grant); err == nil {
		t.Error("the hash in the database opens it")
	}
}

func TestAnExpiredTokenIsRefreshedBeforeItIsUsed(t *testing.T) {
	t.Parallel()
	forge := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.URL.Path == "/token" && r.FormValue("refresh_token") == "valid":
			fmt.Fprint(w, `{"token_type":"bearer","access_token":"new","expires_in":3600}`)
		case r.URL.Path == "/token":
			http.Error(w, `{"error":"unauthorized_client"}`, http.StatusBadRequest)
		case strings.HasSuffix(r.Header.Get("Authorization"), " new"):
			fmt.Fprint(w, `{"id":1,"login":"alice"}`)
		default:
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(forge.Close)
	p := Provider{oauth: oauth2.Config{Endpoint: oauth2.Endpoint{TokenURL: forge.URL + "/token"}}, userURL: forge.URL + "/user"}
	expired := time.Now().Add(-time.Hour)
	if token, err := p.confirm(t.Context(), &oauth2.Token{AccessToken: "old", RefreshToken: "valid", Expiry: expired}); err != nil || token.AccessToken != "new" {
		t.Errorf("with a valid refresh token: %v", err)
	}
	if _, err := p.confirm(t.Context(), &oauth2.Token{AccessToken: "old", RefreshToken: "revoked", Expiry: expired}); !errors.Is(err, errRefused) {
		t.Errorf("with a revoked one: %v", err)
	}
}
