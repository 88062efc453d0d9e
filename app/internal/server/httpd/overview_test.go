package httpd

import (
	"database/sql"
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

func TestOverviewShowsDriftAndOpenPullRequests(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	for _, d := range []storage.Drift{{Env: "prod", Roots: []string{"net", "app"}}, {Env: "staging"}, {Env: "test", Error: "no credentials"}} {
		d.CheckedAt = s.now
		must(t, s.db.InTx(t.Context(), func(tx *sql.Tx) error { return s.server.Facts.SaveDrift(t.Context(), tx, repo.Key(), d) }))
	}
	operator := s.visitor()
	operator.token = operatorToken
	page := operator.get("/")
	for _, want := range []string{">drifted</span> net, app", ">in sync</span>", ">check incomplete</span>", "no credentials", "#1 Title", "carol"} {
		if n := strings.Count(page.body, want); n != 1 {
			t.Errorf("%q is shown %d times:\n%s", want, n, page.body)
		}
	}
	must(t, s.server.Facts.SavePost(t.Context(), repo, "state:1", hosting.Post{Hash: `[{"env":"prod","title":"Title","closed":true}]`}))
	operator.get("/").want(t, http.StatusOK, "No open pull requests")
}

func TestOverviewBeforeTheFirstRepositoryIsRead(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	s.signedIn("alice").get("/").want(t, http.StatusOK, "still reading its repositories")
	s.server.Listed = func() []Listed { // the repository is stored during the request
		return []Listed{{Name: "acme/infra", Key: s.seed(1, "infra", report.Failed).Key(), Asked: true}}
	}
	s.operator().get("/").want(t, http.StatusOK, ">acme/infra</a></td>")
}

func TestARunThatTheLedgerHasOvertakenWaitsForNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.waitingRun(repo, "net", 2, nil)
	s.operator().get("/gates").want(t, http.StatusOK, "chant approve green-")
	runs, err := s.server.Facts.NewestRuns(t.Context(), 10)
	must(t, err)
	commit := strings.Repeat("e", 40)
	for _, run := range runs {
		overtaken := hosting.Overtaken{Run: run.ID, Commit: commit, Timestamp: day(1)}
		must(t, hosting.OvertakenFact(run.Env, run.Project).Save(t.Context(), s.server.Facts, repo, overtaken))
	}
	s.operator().get("/").want(t, http.StatusOK, commit)
	s.operator().get("/runs?all=1").want(t, http.StatusOK, ">superseded<")
	for _, path := range []string{"/", "/gates"} {
		if body := s.operator().get(path).body; strings.Contains(body, "chant approve green-") {
			t.Errorf("%s still waits:\n%s", path, body)
		}
	}
}
