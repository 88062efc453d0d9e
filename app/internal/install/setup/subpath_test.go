package setup_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestSetupAndSignInUnderAPath(t *testing.T) {
	t.Parallel()
	const path = "/tools/chant"
	f, s := newForge(t, forgetest.NewGitHub), newServer(t, "")
	f.User(forgetest.SignedIn)
	s.url += path
	s.source.Set["externalUrl"] = s.url
	b := newBrowser(t).open(s.link()).shows(ok, `action="`+path+`/setup"`)
	other := *b
	other.open(s.url+"/setup/setup.css").shows(ok, "{")
	b.submit("forge", "github").submit("webUrl", f.URL(), "organisation", "acme").shows(ok, `"redirect_url":"`+s.url+`/setup/github"`).submit()
	b.open(b.find(`href="([^"]*/installations/new)"`)).submit("repository", "acme/infra").shows(ok, "chant is connected")
	s.awaitLog(serving, 1)
	f.delivers(t, f.infra)

	b.open(s.url+"/runs").shows(http.StatusUnauthorized, `href="`+path+`/assets/chant.css`)
	b.open(b.find(`href="([^"]*/auth/sign-in[^"]*)"`))
	asked := b.at.Query()
	if asked.Get("redirect_uri") != s.url+"/auth/callback" {
		t.Errorf("the sign-in leads to %s", b.at)
	}
	// Without the attempt's cookie, the callback would refuse the state.
	b.open(s.url+"/auth/callback?error=access_denied&state="+asked.Get("state")).shows(http.StatusForbidden, "You did not authorize chant")
	for _, base := range []string{s.url, strings.TrimSuffix(s.url, path)} {
		b.open(base+"/.well-known/openid-configuration").shows(ok, `"issuer":"`+s.url+`"`)
	}
}
