package httpd

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

func TestTheApproveButtonPostsWhatItsPageDisplays(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	line := s.waitingRun(repo, "prod", 2, nil)
	s.permissions["alice infra"], s.permissions["bob infra"] = forges.Write, forges.Read
	s.offer(commands.Offers{Gates: []commands.GateOffer{{Line: line}}}, nil)
	alice, form := s.signedIn("alice"), url.Values{}
	for i, path := range []string{"/runs/2", "/runs/2/plans/0"} {
		page := alice.get(path)
		page.want(t, http.StatusOK, "aws_vpc.main")
		page.want(t, http.StatusOK, line.Comment())
		for _, name := range []string{"csrf", "op", "gate", "plan", "sources"} {
			form.Set(name, page.find(`class="approve".*name="`+name+`" value="([^"]+)"`))
		}
		alice.do(http.MethodPost, page.find(`class="approve" method="post" action="([^"]+)"`), form).want(t, http.StatusOK, "approval was recorded")
		if p := s.presses[i]; p.Approve != line || p.Run.ID != 2 || p.Login != "alice" {
			t.Errorf("%s: pressed %+v", path, p)
		}
	}
	// Without the fields of the approve command, the button would act as a retry.
	for _, name := range []string{"sources", "plan"} {
		form.Set(name, "x")
		alice.do(http.MethodPost, "/runs/2/approve", form).want(t, http.StatusBadRequest, "does not name a plan")
		form.Del(name)
	}
	without := []response{s.signedIn("bob").get("/runs/2"), s.operator().get("/runs/2"), alice.get("/runs/2/plans/0?q=vpc"), alice.get("/gates")}
	s.waitingRun(repo, "prod", 3, func(a *applying.Apply) { a.Policy.Refuse = []string{"identity"} })
	for _, page := range append(without, alice.get("/runs/2"), alice.get("/runs/2/plans/0"), alice.get("/runs/3")) {
		if page.status != http.StatusOK || strings.Contains(page.body, `class="approve"`) {
			t.Errorf("%s has status %d or a button", page.path, page.status)
		}
	}
}
