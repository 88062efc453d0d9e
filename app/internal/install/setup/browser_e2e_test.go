//go:build e2e || soak

package setup_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestSetupInABrowser(t *testing.T) {
	t.Run("GitHub", manifestFlow)
	if testenv.Soak {
		t.Run("GitLab over HTTPS", tokenFlow)
	}
}

func tokenFlow(t *testing.T) {
	f, s, b := newForge(t, forgetest.NewGitLab), newServer(t, ""), browsertest.Start(t)
	f.addRoots(f.infra)
	proxy := httptest.NewTLSServer(&httputil.ReverseProxy{Transport: &http.Transport{DisableKeepAlives: true}, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(must(url.Parse(s.url)))
		r.SetXForwarded()
		r.Out.Host = r.In.Host
	}})
	t.Cleanup(proxy.Close)
	b.Open(strings.Replace(s.link(), s.url, proxy.URL, 1))
	if got := b.Cookies(); !slices.Equal(got, []string{"chant_setup=; HttpOnly; Secure"}) {
		t.Errorf("cookies: %q", got)
	}
	b.Click("[value=gitlab]")
	b.Follow("button")
	b.Fill("#webUrl", f.URL())
	b.Fill("#token", f.Token(f.User("chant")))
	b.Look("setup-gitlab")
	b.Follow("button")
	b.Look("setup-gitlab-repositories")
	if !browsertest.Evaluate[bool](b, `document.querySelector("[value='acme/infra']").checked`) {
		b.Click("[value='acme/infra']")
	}
	// The browser drops the answer to a first press, as it does if the button is pressed again.
	const press = `(form => fetch(form.action, {method: "POST", body: new URLSearchParams(new FormData(form))}))(document.forms[0]).then(answer => answer.ok)`
	if !browsertest.Evaluate[bool](b, press) {
		t.Fatal("the first press was refused")
	}
	s.awaitLog(serving, 1)
	b.Follow("button.primary")
	b.WaitText("Save this access token")
	b.Look("setup-token")
	shown := browsertest.Evaluate[string](b, `document.getElementById("pages-token").textContent`)
	if c := s.config(); shown != string(c.Pages.Token.Value()) || c.ExternalURL != proxy.URL {
		t.Errorf("the page shows another token than the server's, or its address is not %s", proxy.URL)
	}
}

// Only a browser enforces the content security policy and the cookie's rules on the way to GitHub and back.
func manifestFlow(t *testing.T) {
	f, s, b := newForge(t, forgetest.NewGitHub), newServer(t, ""), browsertest.Start(t)
	f.addRoots(f.infra)
	b.Open(s.link())
	b.Follow("button")
	b.Fill("#webUrl", f.URL())
	b.Fill("#organisation", "acme")
	b.Click("[name=executionCI]")
	b.Look("setup-github")
	b.Follow("button")
	b.WaitText("starting apply jobs")
	b.Look("setup-manifest")
	b.Follow("button")
	b.Look("setup-install")
	b.Follow("a.primary")
	b.Follow("button")
	b.WaitText("It now serves acme/infra.")
	b.WaitText("the pull request that configures acme/infra")
	s.awaitLog(serving, 1)
	f.delivers(t, f.infra)
}
