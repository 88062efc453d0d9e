package httpd

import (
	"database/sql"
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

func TestFiltersFindRowsBeyondTheFirstPage(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo, v := s.seed(1, "infra", report.Failed), s.operator()
	for n := 2; n < pageSize+10; n++ {
		s.waitingRun(repo, "prod", n, nil)
	}
	must(t, s.server.Facts.Audit(t.Context(), repo, hosting.AuditRow{Actor: "dana", Detail: "password=hunter2"}))
	// Store a summary as an earlier version did.
	_, err := s.db.Write.ExecContext(t.Context(), `UPDATE runs SET summary = '{"status":"waiting"}' WHERE id = 3`)
	must(t, err)
	for path, want := range map[string]int{
		"/runs?q=%232": 1, "/runs?q=author-3-x+superseded": 1, "/runs?q=author-3-x+failed": 0, v.get("/runs?q=change").find(`href="([^"]+)">Older`): 8,
		"/gates?q=author-59-x": 1, "/gates?q=%235": 0, "/audit?q=DANA": 1, "/audit?q=hunter": 0,
	} {
		page := v.get(path)
		if got := strings.Count(page.body, "<tr><td>") + strings.Count(page.body, "<article"); got != want || page.status != http.StatusOK {
			t.Errorf("%s: status %d with %d rows, want %d", path, page.status, got, want)
		}
	}
}

func TestTheAuditIsFilteredByWhatItShows(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	for _, detail := range []string{"#3; net in prod", "#31; app in prod", "https://forge.test/acme/infra/pull/3#issuecomment-9", "https://forge.test/acme/infra/-/merge_requests/4#note_3"} {
		must(t, s.server.Facts.Audit(t.Context(), repo, hosting.AuditRow{Actor: s.instance.Principal("dana"), Action: "comment approve", Detail: detail}))
	}
	for q, want := range map[string]int{"%233": 2, "%234": 1, "app": 1, "approve": 4, "dana": 4, "github": 0} {
		if got := strings.Count(s.operator().get("/audit?q="+q).body, "<tr><td>"); got != want {
			t.Errorf("%s finds %d rows, want %d", q, got, want)
		}
	}
}

func TestALogIsFoldedAndSearchedInFull(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	const head = "first\nan Early <line>\n"
	must(t, s.db.InTx(t.Context(), func(tx *sql.Tx) error {
		_, err := store.NewStepLogs(s.db).Save(t.Context(), tx, store.StepLog{Key: "ab", Done: true, HeadSize: int64(len(head)), Tail: "last\n"}, head)
		return err
	}))
	v := s.operator()
	v.get("/logs/ab").want(t, http.StatusOK, `<details class="output">`)
	v.get("/logs/ab?q=early").want(t, http.StatusOK, `">an Early &lt;line&gt;`+"\n</pre>")
	v.get("/logs/ab?q=absent").want(t, http.StatusOK, "No line matches")
}
