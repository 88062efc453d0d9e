package httpd

import (
	"context"
	"net/http"
	"slices"
	"testing"

	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/selectors"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

func TestWhoSeesASettingWithoutEffect(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.GitHub)
	mine, other := s.seed(1, "mine", report.Failed), s.seed(2, "other", report.Failed)
	s.permissions = map[string]forges.Permission{"admin mine": forges.Admin, "admin other": forges.Write, "writer mine": forges.Write}
	s.server.Listed = func() []Listed { return []Listed{{Name: "acme/mine", Key: mine.Key(), Err: matching.ErrArchived}} }
	s.server.Unmatched = func(context.Context) ([]selectors.Finding, error) {
		return []selectors.Finding{{Message: "<of-one>", About: []engine.Repo{mine}}, {Message: "of-both", About: []engine.Repo{mine, other}}, {Message: "of-none"}}, nil
	}
	operator := s.visitor()
	operator.token = operatorToken
	texts := []string{"&lt;of-one&gt;", "of-both", "of-none"}
	for v, sees := range map[*visitor]int{operator: 3, s.signedIn("admin"): 1, s.signedIn("writer"): 0} {
		page := v.get("/")
		page.want(t, http.StatusOK, "The repository is archived")
		for _, text := range texts[:sees] {
			page.want(t, http.StatusOK, text)
		}
		for _, text := range texts[sees:] {
			page.lacks(t, text)
		}
	}
}

func TestARepositoryThatIsNoLongerServedKeepsOnlyItsRuns(t *testing.T) {
	t.Parallel()
	s, mine := newEstate(t, engine.GitHub)
	s.server.Served = func(_ context.Context, repos []store.Repo) ([]store.Repo, error) {
		return slices.DeleteFunc(repos, func(repo store.Repo) bool { return repo.Key() == mine.Key() }), nil
	}
	for _, path := range apiLists {
		got := s.call(operatorToken, path)
		got.want(t, http.StatusOK, "acme/hidden")
		if path == "/runs" {
			got.want(t, http.StatusOK, "acme/mine")
		} else {
			got.lacks(t, "acme/mine")
		}
	}
	operator := s.visitor()
	operator.token = operatorToken
	for _, path := range []string{"/gates", "/roots"} {
		page := operator.get(path)
		page.want(t, http.StatusOK, "acme/hidden")
		page.lacks(t, "acme/mine")
	}
}
