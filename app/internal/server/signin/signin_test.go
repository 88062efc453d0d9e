package signin

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chant-bot/chant/engine"
)

func TestSignInReturnsOnlyToThisServer(t *testing.T) {
	t.Parallel()
	for _, next := range []string{"", "runs", "//example.com", `/\example.com`, "/\t/example.com", "https://example.com/"} {
		if got := localPath(next); got != "/" {
			t.Errorf("%q returns to %q", next, got)
		}
	}
}

func TestCookiesOverHTTPS(t *testing.T) {
	t.Parallel()
	s := &Service{ExternalURL: "https://chant.example.com", Providers: []Provider{{Instance: engine.Instance{Host: "forge.example.com"}}}}
	w := httptest.NewRecorder()
	if _, err := s.Begin(w, "forge.example.com", "/"); err != nil {
		t.Fatal(err)
	}
	c, err := http.ParseSetCookie(w.Header().Get("Set-Cookie"))
	if err != nil || c.Name != "__Host-chant-sign-in" || !c.Secure || !c.HttpOnly || c.SameSite != http.SameSiteLaxMode || c.Path != "/" {
		t.Errorf("cookie %v, error %v", c, err)
	}
}
