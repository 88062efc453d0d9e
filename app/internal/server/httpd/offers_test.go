package httpd

import (
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

func (r response) lacks(t *testing.T, text string) {
	t.Helper()
	if r.status != http.StatusOK || strings.Contains(r.body, text) {
		t.Errorf("%s: status %d, or it has %q:\n%s", r.path, r.status, text, r.body)
	}
}

// newWaitingSite has a run at /runs/2 that waits for the returned approve command, and a signed-in writer.
func newWaitingSite(t *testing.T) (*site, engine.Repo, report.Line, *visitor) {
	t.Helper()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.permissions["alice infra"] = forges.Write
	return s, repo, s.waitingRun(repo, "prod", 2, nil), s.signedIn("alice")
}

func TestAGateSaysWhyItHasNoButton(t *testing.T) {
	t.Parallel()
	s, _, line, alice := newWaitingSite(t)
	for want, offer := range map[string]commands.GateOffer{
		"someone else must approve it":               {Refusal: gate.Reason{Code: gate.CodeAuthor}},
		"Ask lead.":                                  {Refusal: gate.Reason{Code: gate.CodeNotListed, Names: []string{s.instance.Principal("lead")}}},
		"approved the pull request before its merge": {Refusal: gate.Reason{Code: gate.CodeNoReview}},
		"You have approved":                          {Given: true},
	} {
		offer.Line = line
		s.offer(commands.Offers{Gates: []commands.GateOffer{offer}}, nil)
		page := alice.get("/runs/2")
		page.want(t, http.StatusOK, want)
		page.lacks(t, "Approve this plan")
		page.lacks(t, "chant approve")
	}
	offers := commands.Offers{Gates: []commands.GateOffer{{Line: line}}}
	s.offer(offers, errors.New("no answer"))
	alice.get("/runs/2").want(t, http.StatusOK, "Some buttons may be missing")
	alice.get("/runs/2").lacks(t, "Approve this plan")
	offers.Gates[0].Line.Sources = line.Digest.String()
	s.offer(offers, nil)
	alice.get("/runs/2").lacks(t, "Approve this plan")
}

func TestAPlanThatAReviewApprovesLinksToItsPullRequest(t *testing.T) {
	t.Parallel()
	s, repo, _, alice := newWaitingSite(t)
	must(t, s.db.InTx(t.Context(), func(tx *sql.Tx) error {
		return s.server.Repos.Upsert(t.Context(), tx, store.Repo{Repo: repo, HTMLURL: "https://forge.test/acme/infra"})
	}))
	_, plan, err := s.server.Facts.Plan(t.Context(), 1)
	must(t, err)
	line := plan.Report.Line()
	state := fmt.Sprintf(`[{"env":%q,"planId":1,"gate":{"op":%q,"name":%q,"digest":%q,"approve":%q}}]`, plan.Env, line.Op, line.Gate, line.Digest, line.Comment())
	must(t, s.server.Facts.SavePost(t.Context(), repo, "state:1", hosting.Post{Hash: state}))
	s.offer(commands.Offers{Gates: []commands.GateOffer{{Line: line, ByReview: true, Refusal: gate.Reason{Code: gate.CodeNoReview}}}}, nil)
	page := alice.get("/plans/1")
	page.want(t, http.StatusOK, `href="https://forge.test/acme/infra/pull/1">Approve the pull request</a> Your approving review there also approves this plan.`)
	page.lacks(t, "Approve this plan")
	page.lacks(t, "A review approves more")

	doc, err := changeset.Compose([]changeset.Part{{
		Member:  changeset.Member{Member: "db", Lexicon: "terraform", Planner: "terraform", Status: changeset.Planned, PlanDigest: &line.Digest},
		Entries: []changeset.Entry{{Member: "db", Lexicon: "terraform", Planner: "terraform", Address: "terraform_data.access", Type: "terraform_data", Action: changeset.Update}},
	}}, "")
	must(t, err)
	dev := planning.PullPlan{Set: &planning.PlanSet{Document: doc}, Report: plan.Report}
	dev.Policy.Env.Name = "dev"
	dev.Report.Gate = "pr-apply-dev"
	must(t, s.server.Facts.SavePlans(t.Context(), repo, 1, plan.Head, "main", plan.BaseTip, []planning.PullPlan{dev}, planning.Trust{}, func(*sql.Tx) error { return nil }))
	for _, byReview := range []bool{true, false} {
		s.offer(commands.Offers{Gates: []commands.GateOffer{
			{Line: line, ByReview: true, Refusal: gate.Reason{Code: gate.CodeNoReview}}, {Line: dev.Report.Line(), ByReview: byReview},
		}}, nil)
		if page := alice.get("/plans/1"); byReview {
			page.want(t, http.StatusOK, "A review also approves dev")
			page.want(t, http.StatusOK, "terraform_data.access")
		} else {
			page.lacks(t, "terraform_data.access")
		}
	}
}

func TestEachDenialHasItsOwnWaiver(t *testing.T) {
	t.Parallel()
	s, _, line, alice := newWaitingSite(t)
	const own, other = "0123456789abcdef", "fedcba9876543210"
	s.offer(commands.Offers{Gates: []commands.GateOffer{{Line: line, Waivable: []string{own}, Missing: []gate.Need{
		{Member: "net", Rule: "tags", Finding: other, Denied: true, Owners: []string{s.instance.Principal("lead")}},
		{Member: "net", Rule: "cost", Finding: own, Denied: true, Message: "<b>costly"},
	}}}}, nil)
	page, form := alice.get("/runs/2"), url.Values{}
	page.want(t, http.StatusOK, "&lt;b&gt;costly")
	page.want(t, http.StatusOK, "a waiver from lead.")
	page.lacks(t, other)
	for _, name := range []string{"csrf", "op", "gate", "plan", "sources", "finding"} {
		form.Set(name, page.find(`class="waive".*name="`+name+`" value="([^"]+)"`))
	}
	action := page.find(`class="waive" method="post" action="([^"]+)"`)
	alice.do(http.MethodPost, action, form).want(t, http.StatusOK, "waiver was recorded")
	form.Del("finding") // without it, the form would be an approval
	alice.do(http.MethodPost, action, form).want(t, http.StatusBadRequest, "does not name a denial")
	if p := s.presses; len(p) != 1 || p[0].Approve != line || p[0].Finding != own {
		t.Errorf("presses: %+v", p)
	}
}

func TestFreezeForms(t *testing.T) {
	t.Parallel()
	s, repo, _, alice := newWaitingSite(t)
	s.declare(nil, "net")
	at, csrf := placeQuery(repo.Key(), "prod", ""), alice.csrf()
	const form = `class="typed" method="post" action="([^"]+)"`
	for path, root := range map[string]string{"/runs/2": "", "/roots?" + at: "", "/root?" + rootQuery(at, "net"): "net"} {
		s.locked(func() { s.presses = nil })
		s.offer(commands.Offers{}, nil)
		alice.get(path).lacks(t, "Freeze")
		s.offer(commands.Offers{MayFreeze: true}, nil)
		action := alice.get(path).find(form)
		alice.do(http.MethodPost, action, url.Values{"reason": {"x"}}).want(t, http.StatusForbidden, "Reload the page")
		alice.do(http.MethodPost, action, url.Values{"csrf": {csrf}, "reason": {" "}}).want(t, http.StatusBadRequest, "needs a reason")
		back := alice.do(http.MethodPost, action, url.Values{"csrf": {csrf}, "reason": {"incident"}})
		back.want(t, http.StatusOK, "freeze was recorded")
		if p := s.presses; len(p) != 1 || p[0].Freeze != (commands.Freeze{Env: "prod", Root: root, Reason: "incident"}) || !strings.HasPrefix(back.path, path) {
			t.Errorf("%s led to %s: %+v", path, back.path, p)
		}
	}
	s.offer(commands.Offers{MayFreeze: true, Frozen: &record.Hold{By: s.instance.Principal("lead"), Reason: "incident"}}, nil)
	page := alice.get("/runs/2")
	page.want(t, http.StatusOK, "frozen by lead: incident")
	alice.do(http.MethodPost, page.find(form), url.Values{"csrf": {csrf}}).want(t, http.StatusOK, "unfreeze was recorded")
	alice.do(http.MethodPost, "/roots/unfreeze?repo="+url.QueryEscape(repo.Key()), url.Values{"csrf": {csrf}}).want(t, http.StatusBadRequest, "environment")
	if p := s.presses[1:]; len(p) != 1 || !p[0].Freeze.Ends {
		t.Errorf("presses: %+v", p)
	}
}

func TestNoRetryWhereItCannotWork(t *testing.T) {
	t.Parallel()
	s, repo, _, alice := newWaitingSite(t)
	s.waitingRun(repo, "prod", 3, func(a *applying.Apply) { a.Report.Refusal, a.Report.Green.Approve = report.NotGreen, "" })
	s.offer(commands.Offers{MayFreeze: true}, nil)
	alice.get("/runs/3").want(t, http.StatusOK, "Retry apply")
	s.waitingRun(repo, "prod", 4, func(a *applying.Apply) {
		a.Report.Status, a.Report.Refusal, a.Report.Green.Approve = report.Waiting, "", ""
		a.Stops = map[string]record.Stop{"net": {Cause: record.Frozen}, "db": {Cause: record.Dependency}}
	})
	alice.get("/runs/4").lacks(t, "Retry apply")
	alice.get("/runs/3").lacks(t, `action="/runs/`)
	must(t, s.server.Facts.SavePost(t.Context(), repo, "state:1", hosting.Post{Hash: `[{"env":"prod","fork":true}]`}))
	alice.get("/").want(t, http.StatusOK, "/pulls/2/retry")
	alice.get("/").lacks(t, "/pulls/1/retry")
}
