package httpd

import (
	"database/sql"
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/facts"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

func TestOverviewShowsDriftAndOpenPullRequests(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	for _, d := range []facts.Drift{{Env: "prod", Roots: []string{"net", "app"}}, {Env: "staging"}, {Env: "test", Error: "no credentials"}} {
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
	must(t, s.server.Facts.SavePost(t.Context(), repo, "state:1", posting.Post{Hash: `[{"env":"prod","title":"Title","closed":true}]`}))
	operator.get("/").want(t, http.StatusOK, "No open pull requests")
}

func TestOverviewBeforeTheFirstRepositoryIsRead(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	s.signedIn("alice").get("/").want(t, http.StatusOK, "still reading its repositories")
	s.server.Listed = func() []Listed { // it resolves during the request
		return []Listed{{Name: "acme/infra", Key: s.seed(1, "infra", report.Failed).Key(), Asked: true}}
	}
	s.operator().get("/").want(t, http.StatusOK, ">acme/infra</a></td>")
}
