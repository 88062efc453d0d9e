package httpd

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// waitingRepair stores a repair with the plan of prod's newest run, and returns its path.
func (s *site) waitingRepair(repo engine.Repo, requested time.Time) string {
	run, _, err := s.server.Facts.NewestRun(s.t.Context(), repo, "prod", "")
	must(s.t, err)
	run.Apply.Correction = &applying.Correction{}
	request := record.Repair{Number: 1, Env: "prod", Root: "net", Replace: []string{"<b>"}, PR: 1, At: requested, Status: record.RepairWaiting}
	stored := []reconciling.StoredRepair{{Request: request, Apply: run.Apply}}
	must(s.t, reconciling.RepairsFact("prod", "").Save(s.t.Context(), s.server.Facts, repo, stored))
	return reconciling.RepairPath(repo.Key(), "", request)
}

func TestARepairIsListedUntilItExpires(t *testing.T) {
	t.Parallel()
	s, repo, _, alice := newWaitingSite(t)
	path := s.waitingRepair(repo, time.Now())
	alice.get("/gates").want(t, http.StatusOK, path)
	s.signedIn("stranger").get("/gates").lacks(t, path)
	alice.get(path).want(t, http.StatusOK, "replace &lt;b&gt; in net")
	alice.get(path+"/plans/0").want(t, http.StatusOK, "aws_vpc.main")
	s.operator().get("/repairs/junk/1").want(t, http.StatusNotFound, "")
	s.waitingRepair(repo, time.Now().AddDate(0, 0, -3))
	alice.get("/gates").lacks(t, path)
	alice.get(path).want(t, http.StatusOK, "expired")
	alice.get(path+"/plans/0").want(t, http.StatusNotFound, "")
}

func TestListsLeadWithALinkOnlyWhereSignInWorks(t *testing.T) {
	t.Parallel()
	s, _, line, alice := newWaitingSite(t)
	for _, path := range []string{"/", "/gates"} {
		alice.get(path).want(t, http.StatusOK, `href="/runs/2?gate=pr-apply">Review and approve`)
	}
	s.locked(func() { s.server.SignIn.Providers[0].Instance.Host = "other.test" })
	page := s.operator().get("/gates")
	page.lacks(t, "Review and approve")
	page.want(t, http.StatusOK, line.Comment())
}

func TestACancelledRunIsNotShownAsFailed(t *testing.T) {
	t.Parallel()
	s, repo, _, alice := newWaitingSite(t)
	s.waitingRun(repo, "prod", 3, func(a *applying.Apply) {
		a.Cancelled = "cancelled by bob"
		a.Report.Status, a.Report.Refusal, a.Report.Cancelled = report.Failed, "", a.Cancelled
		a.Report.Members = []report.Member{{Member: "net", Status: report.MemberFailed, Error: a.Cancelled}}
	})
	for _, path := range []string{"/runs/3", "/runs?q=%233"} {
		alice.get(path).want(t, http.StatusOK, ">cancelled</span>")
		alice.get(path).lacks(t, "failed")
	}
	alice.get("/runs/1").lacks(t, "cancelled")
}

func TestTheDriftButtonNeedsAWriterAndTheCSRFToken(t *testing.T) {
	t.Parallel()
	s, repo, _, alice := newWaitingSite(t)
	s.declare(nil, "net")
	s.permissions["reader infra"] = forges.Read
	path := "/root?" + rootQuery(placeQuery(repo.Key(), "prod", ""), "net")
	s.signedIn("reader").get(path).lacks(t, "Check for drift")
	action := alice.get(path).find(`action="(/roots/drift[^"]+)"`)
	form := url.Values{"csrf": {alice.csrf()}}
	alice.do(http.MethodPost, action, url.Values{}).want(t, http.StatusForbidden, "Reload the page")
	alice.do(http.MethodPost, "/roots/drift?repo="+url.QueryEscape(repo.Key()), form).want(t, http.StatusBadRequest, "environment")
	alice.do(http.MethodPost, action, form).want(t, http.StatusOK, "Drift check requested")
	if p := s.presses; len(p) != 1 || p[0].Drift.Env != "prod" || p[0].Freeze.Env != "" {
		t.Errorf("presses: %+v", p)
	}
}

func TestARootsRunsHaveItsOwnResult(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	runs := []storage.ListedRun{{RunSummary: storage.RunSummary{Status: "failed", Roots: "app\ndb", Applied: "app"}}}
	for root, want := range map[string]string{"app": "applied", "db": "failed"} {
		if got, err := newHandlers(s.server).catalog.runsOfRoot(t.Context(), store.Repo{}, root, runs, 0, pullLinks{}); err != nil || len(got) != 1 || got[0].Status != want {
			t.Errorf("%s: %+v, %v", root, got, err)
		}
	}
}
