package httpd

import (
	"database/sql"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/host/steplog"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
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
	renderer, err := pages.New()
	if err != nil {
		t.Fatal(err)
	}
	handler := (&Server{PagesToken: []byte("token"), Pages: renderer, Facts: storage.New(db, time.Now)}).Handler()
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

// saveLog stores a step's output, and returns the path of its whole log.
func (s *site) saveLog(subject steplog.Subject, text string) string {
	var id int64
	must(s.t, s.db.InTx(s.t.Context(), func(tx *sql.Tx) (err error) {
		id, err = store.NewStepLogs(s.db).Save(s.t.Context(), tx, store.StepLog{Key: subject.Key, RepoKey: subject.RepoKey, Done: true, Tail: text}, "")
		return err
	}))
	return fmt.Sprintf("%s/%d", subject.Path(), id)
}

func TestLogsNeedWritePermission(t *testing.T) {
	t.Parallel()
	const printed = "joined node-4711"
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.seed(2, "other", report.Failed)
	head := strings.Repeat("a", 40)
	// The page of a plan that failed as a whole is its log.
	failed, err := report.New(report.Plan, nil, nil)
	must(t, err)
	failed.Env, failed.PR, failed.Op, failed.Gate, failed.Base, failed.Head, failed.Status = "prod", new(2), "pr-2", "pr-apply", head, head, report.Failed
	must(t, s.server.Facts.SavePlans(t.Context(), repo, 2, head, "main", head, []planning.PullPlan{{Report: failed}}, planning.Trust{}, func(*sql.Tx) error { return nil }))
	s.saveLog(steplog.OfPlan(repo, 2, head), printed)
	apply := steplog.OfApply(repo, "prod", "", head)
	whole := s.saveLog(apply, printed)

	s.permissions["reader infra"] = forges.Read
	s.permissions["reader other"] = forges.Admin
	s.permissions["writer infra"] = forges.Write
	reader := s.signedIn("reader")
	writer := s.signedIn("writer")
	operator := s.visitor()
	operator.token = operatorToken
	for path, status := range map[string]int{
		"/runs/1": http.StatusOK, "/runs/1?q=joined": http.StatusOK, "/plans/3": http.StatusOK, "/plans/3?q=joined": http.StatusOK,
		apply.Path(): http.StatusForbidden, apply.Path() + "?q=joined": http.StatusForbidden, whole: http.StatusForbidden,
	} {
		writer.get(path).want(t, http.StatusOK, printed)
		operator.get(path).want(t, http.StatusOK, printed)
		got := reader.get(path)
		got.want(t, status, "need write permission")
		if strings.Contains(got.body, printed) {
			t.Errorf("a reader sees the log on %s", path)
		}
	}
	writer.get("/plans/1").want(t, http.StatusOK, `href="/logs/`)
	if strings.Contains(reader.get("/plans/1").body, `href="/logs/`) {
		t.Error("a reader is offered a link that is refused")
	}
}
