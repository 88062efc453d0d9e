package httpd

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/forges"
)

func TestOnlyAPressIsConfirmedAndOnlyOnce(t *testing.T) {
	t.Parallel()
	s, repo, _, alice := newWaitingSite(t)
	s.declare(nil, "net")
	s.permissions["bob infra"] = forges.Write
	at := placeQuery(repo.Key(), "prod", "")
	for _, page := range []string{"/?", "/runs/2?", "/plans/1?", "/roots?", "/root?" + rootQuery(at, "net") + "&", "/pull?number=1&" + at + "&"} {
		for _, action := range []string{actionApprove, actionCancel, actionRetry, actionFreeze, actionDrift} {
			alice.get(page+"requested="+action).lacks(t, confirmation(action))
		}
	}
	pressed := alice.do(http.MethodPost, "/runs/2/freeze", url.Values{"csrf": {alice.csrf()}, "reason": {"incident"}})
	pressed.want(t, http.StatusOK, confirmation(actionFreeze))
	for _, v := range []*visitor{alice, s.signedIn("bob"), s.operator()} {
		v.get(pressed.path).lacks(t, confirmation(actionFreeze))
	}
}

func TestACancelledPullRequestCanBeRetried(t *testing.T) {
	t.Parallel()
	s, repo, _, alice := newWaitingSite(t)
	path := "/pull?number=2&" + placeQuery(repo.Key(), "prod", "")
	state := pullview.PullState{Env: "prod", Closed: true, Result: "waiting", RunID: 2, Row: note.Row{Phase: note.PhaseHeld}}
	s.saveStates(repo, 2, state)
	alice.get(path).lacks(t, "Retry")
	state.Resumable = true
	s.saveStates(repo, 2, state)
	action := alice.get(path).find(`action="([^"]+)"[^\n]*<button>Retry this pull request in prod`)
	alice.do(http.MethodPost, action, url.Values{"csrf": {alice.csrf()}, "repo": {repo.Key()}}).want(t, http.StatusOK, "Retry requested")
	if p := s.presses; len(p) != 1 || !p[0].Resume || p[0].Number != 2 {
		t.Errorf("presses: %+v", p)
	}
}
