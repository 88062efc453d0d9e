package httpd

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// TeamMember has one team, with the member "member".
func (s *site) TeamMember(_ context.Context, org, team, login string) (member bool, err error) {
	s.locked(func() { err = s.teamErr })
	return org+"/"+team == "acme/platform" && login == "member", err
}

// awaitApproval makes pull request 1, whose plan is the first, wait for an approval. It returns the plan's approve
// command.
func (s *site) awaitApproval(repo engine.Repo, row note.Row) report.Line {
	_, plan, err := s.server.Facts.Plan(s.t.Context(), 1)
	must(s.t, err)
	line := plan.Report.Line()
	row.Phase = note.PhaseApproval
	s.saveStates(repo, 1, pullview.PullState{
		Env: "prod", PlanID: 1, Title: "Title", Author: "carol", Verdict: "needs an approval", Row: row,
		Gate: pullview.PullGate{Op: line.Op, Name: line.Gate, Digest: line.Digest.String(), Approve: line.Comment()},
	})
	return line
}

func (s *site) saveStates(repo engine.Repo, number int, states ...pullview.PullState) {
	must(s.t, pullview.StatesFact(number).Save(s.t.Context(), s.server.Facts, repo, states))
}

func TestOnlyThoseWhoCanApproveAreLedToAButton(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	repo := s.seed(1, "infra", report.Failed)
	s.awaitApproval(repo, note.Row{Approvers: "listed author done acme/platform", Authors: "author", ApprovedBy: "done"})
	s.waitingRun(repo, "prod", 2, func(a *applying.Apply) {
		a.Policy.Env.Approvers = []string{s.instance.Principal("listed"), s.instance.Principal("@acme/platform")}
	})
	links := map[string]string{
		"/": `/runs/2?gate=pr-apply">Review and approve`, "/gates": `/plans/1">Review and approve`,
		"/pull?number=1&" + placeQuery(repo.Key(), "prod", ""): "Review and approve",
	}
	visitors := map[string]*visitor{"operator": s.operator()}
	for _, login := range []string{"listed", "member", "author", "done", "unlisted", "reader"} {
		s.permissions[login+" infra"] = forges.Write
	}
	s.permissions["reader infra"] = forges.Read
	for _, login := range []string{"listed", "member", "author", "done", "unlisted", "reader"} {
		visitors[login] = s.signedIn(login)
	}
	for login, v := range visitors {
		for path, link := range links {
			if slices.Contains([]string{"listed", "member"}, login) {
				v.get(path).want(t, http.StatusOK, link)
			} else {
				v.get(path).lacks(t, "Review and approve")
			}
		}
	}
	for _, path := range []string{"/", "/gates", "/runs/2", "/runs/2/plans/0", "/plans/1", "/plans/1?q=x"} {
		page := visitors["reader"].get(path)
		page.want(t, http.StatusOK, needsWriter)
		page.lacks(t, "chant approve")
	}

	s.locked(func() { s.teamErr = errors.New("status 502") })
	s.advance(signin.PermissionAge)
	visitors["member"].get("/gates").want(t, http.StatusOK, "Review and approve")
}

func TestAPlanInProgressOffersOnlyWhatWorks(t *testing.T) {
	t.Parallel()
	s, repo, _, alice := newWaitingSite(t)
	s.permissions["reader infra"] = forges.Read
	s.saveStates(repo, 1, pullview.PullState{Env: "prod", Planning: true})
	alice.get("/").want(t, http.StatusOK, "Cancel plan")
	alice.get("/").want(t, http.StatusOK, `href="/logs/`)
	s.signedIn("reader").get("/").lacks(t, `href="/logs/`)
	s.saveStates(repo, 1, pullview.PullState{Env: "prod", Planning: true, Execution: "ci"})
	alice.get("/").lacks(t, "/pulls/1/")
}
