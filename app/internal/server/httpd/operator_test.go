package httpd

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
)

func TestALoopbackServerDoesNotTrustAForwardedRequest(t *testing.T) {
	t.Parallel()
	s, _ := newEstate(t, engine.GitHub)
	s.server.PagesToken = nil
	s.server.SignIn = nil
	handler := s.server.Handler()
	for _, header := range []string{"Accept", "Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP"} {
		for path, refusal := range map[string]int{"/runs/2": http.StatusForbidden, "/api/v1/runs/2": http.StatusUnauthorized} {
			request := httptest.NewRequest(http.MethodGet, "http://127.0.0.1:8080"+path, nil)
			request.Header.Set(header, "127.0.0.1")
			recorded := httptest.NewRecorder()
			handler.ServeHTTP(recorded, request)

			got := response{status: recorded.Code, body: recorded.Body.String(), path: path + " with " + header}
			if header == "Accept" {
				got.want(t, http.StatusOK, "acme/hidden")
				continue
			}
			got.want(t, refusal, "token")
			if strings.Contains(got.body, "acme/hidden") {
				t.Errorf("%s shows the run", got.path)
			}
		}
	}
}
