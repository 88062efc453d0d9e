package httpd

import (
	"net/http"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

func TestAWaitingRunSaysWhatItChanged(t *testing.T) {
	t.Parallel()
	s := newAPISite(t, false, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.waitingRun(repo, "stage", 2, func(a *applying.Apply) {
		state, err := run.New(run.Config{Commit: a.Report.Head, Env: "stage", Waves: [][]string{{"db"}}, Units: []run.Unit{{Member: "db", Component: "db", Phase: "deploy", Step: "terraform-apply"}}})
		must(t, err)
		must(t, state.Start("db"))
		must(t, state.Settle("db", run.Outcome{}))
		a.State = state
		a.ApprovedBy = []string{"github@" + s.instance.Host + ":bob"}
	})
	const said = "This run changed db; approved by bob"
	s.operator().get("/").want(t, http.StatusOK, `<span class="status wait">waiting, partly applied</span>`)
	s.operator().get("/").want(t, http.StatusOK, "failed, possibly partly applied")

	s.waitingRun(repo, "stage", 3, nil)
	for _, stored := range []string{"summary", "json_remove(summary, '$.changed')"} { // earlier versions lack "changed"
		_, err := s.db.Write.ExecContext(t.Context(), "UPDATE runs SET summary = "+stored)
		must(t, err)
		for _, path := range []string{"/", "/runs", "/runs/2"} {
			s.operator().get(path).want(t, http.StatusOK, said)
		}
		s.call(operatorToken, "/runs?status=superseded").want(t, http.StatusOK, said)
		s.call(operatorToken, "/runs/2").want(t, http.StatusOK, `"changed":[{"root":"db","outcome":"applied","done":{},"possible":{},"approvers":["bob"]}]`)
		s.operator().get("/runs/3").lacks(t, "This run changed")
	}
}

func TestTheAuditPageHidesRunsThatChangedNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	for detail, result := range map[string]string{
		"a, run 7: changed db (1 destroyed); approved by " + "github@" + s.instance.Host + ":bob": "waiting",
		"idle, run 8: changed nothing": "waiting",
		// Earlier versions stored no changes.
		"b, run 1": "failed", "c, run 9": "waiting", "idle, run 10": "refused",
	} {
		must(t, s.server.Facts.Audit(t.Context(), repo, hosting.AuditRow{Action: "apply", Result: result, Detail: detail}))
	}
	page := s.operator().get("/audit")
	page.want(t, http.StatusOK, "run 7: changed db (1 destroyed); approved by bob")
	page.want(t, http.StatusOK, "run 1: may have changed infra")
	page.want(t, http.StatusOK, "run 9: the run has expired, and may have changed something")
	page.lacks(t, "idle, run")
	s.operator().get("/audit?q=changed+nothing").want(t, http.StatusOK, "idle, run 8")
	s.operator().get("/audit?q=refused").want(t, http.StatusOK, "idle, run 10: changed nothing")
}
