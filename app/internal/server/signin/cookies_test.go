package signin

import (
	"net/http/httptest"
	"testing"
	"time"
)

func TestCookiesStayUnderTheExternalURL(t *testing.T) {
	t.Parallel()
	for external, want := range map[string]string{
		"https://example.test":             "__Host-name /",
		"https://example.test/tools/chant": "__Secure-name /tools/chant",
		"http://example.test/chant":        "name /chant",
	} {
		w := httptest.NewRecorder()
		(&Service{ExternalURL: external}).setCookie(w, "name", "value", time.Hour)
		if c := w.Result().Cookies()[0]; c.Name+" "+c.Path != want {
			t.Errorf("%s sets %s, want %s", external, c, want)
		}
	}
}
