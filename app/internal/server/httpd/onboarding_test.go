package httpd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/install/onboarding"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

type fakeOnboarding struct {
	repos   []engine.Repo
	started chan string
}

func (f fakeOnboarding) Undeclared(context.Context) ([]engine.Repo, error) {
	return slices.Clone(f.repos), nil
}

func (f fakeOnboarding) Start(_ context.Context, repo engine.Repo, login string, request onboarding.Request) (onboarding.Result, error) {
	f.started <- fmt.Sprintf("%s %s %+v", repo.Name, login, request)
	return onboarding.Result{Name: repo.FullName(), Number: 1, URL: "https://forge.test/pulls/1"}, nil
}

func TestAdministratorsFindTheirUndeclaredRepositories(t *testing.T) {
	t.Parallel()
	s := newSite(t, engine.Forgejo)
	fake := fakeOnboarding{started: make(chan string, 2)}
	for i := range int64(2 * mostUndeclared) {
		fake.repos = append(fake.repos, engine.Repo{Instance: s.instance, ID: i + 10, Owner: "acme", Name: fmt.Sprint("shop-", i)})
	}
	shop := engine.Repo{Instance: s.instance, ID: 1, Owner: "acme", Name: "shop"}
	elsewhere := shop
	elsewhere.Instance.Host = "other.test"
	fake.repos = append(fake.repos, shop, elsewhere)
	s.server.Onboarding = fake
	s.permissions["alice shop"] = forges.Admin
	s.permissions["bob shop"] = forges.Write
	alice := s.signedIn("alice")

	alice.get("/").want(t, http.StatusOK, "Only the newest are listed")
	found := alice.get("/?repository=SHOP").body
	if strings.Count(found, `action="/onboard"`) != 1 || strings.Contains(found, "shop-") {
		t.Errorf("want only alice's repository:\n%s", found)
	}
	if strings.Contains(s.signedIn("bob").get("/?repository=shop").body, "/onboard") {
		t.Error("a writer is offered the button")
	}
	press := func(repo engine.Repo) response {
		return alice.do(http.MethodPost, "/onboard", url.Values{"csrf": {alice.csrf()}, "repo": {repo.Key()}, "protect": {"on"}})
	}
	press(elsewhere).want(t, http.StatusForbidden, "Only an administrator")
	press(shop).want(t, http.StatusOK, `href="https://forge.test/pulls/1"`)
	if got := <-fake.started; got != "shop alice {Pull:true Refs:true Review:false ReviewNew:false}" {
		t.Errorf("started %s", got)
	}
}
