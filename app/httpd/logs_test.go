package httpd

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/sql/sqltest"
)

func TestLogsNeedTheTokenAndStayText(t *testing.T) {
	t.Parallel()
	db := sqltest.Open(t)
	recorder := steplog.NewRecorder(db, 64<<10)
	log := recorder.Open(steplog.Subject{Key: "ab"}, "net: apply")
	for _, line := range []string{"first", strings.Repeat("-", 64<<10), "<b>last</b>"} {
		log.Line(line)
	}
	recorder.Start(t.Context(), slog.New(slog.DiscardHandler))()
	pages, err := web.New()
	if err != nil {
		t.Fatal(err)
	}
	handler := (&Server{PagesToken: []byte("token"), Pages: pages, Facts: facts.New(db, time.Now)}).Handler()
	for _, tc := range []struct {
		path, token       string
		status            int
		contentType, text string
	}{
		{"/logs/ab", "wrong", http.StatusUnauthorized, "text/plain", "pages.token"},
		{"/logs/ab/1", "wrong", http.StatusUnauthorized, "text/plain", "pages.token"},
		{"/logs/ab", "token", http.StatusOK, "text/html", "&lt;b&gt;last"},
		{"/logs/ab", "token", http.StatusOK, "text/html", `data-every="2"`},
		{"/logs/ab/1", "token", http.StatusOK, "text/plain", "first\n"},
		{"/logs/ab/1", "token", http.StatusOK, "text/plain", "[19 bytes omitted"},
		{"/logs/cd/1", "token", http.StatusNotFound, "text/plain", "no such log"},
	} {
		request, got := httptest.NewRequest(http.MethodGet, tc.path, nil), httptest.NewRecorder()
		request.SetBasicAuth("", tc.token)
		handler.ServeHTTP(got, request)
		if got.Code != tc.status || !strings.HasPrefix(got.Header().Get("Content-Type"), tc.contentType) || !strings.Contains(got.Body.String(), tc.text) {
			t.Errorf("%+v: got %d, %.200s", tc, got.Code, got.Body)
		}
	}
}
