//go:build e2e || soak

package app

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/sqltest"
)

func TestARepositoryReadsOnlyItselfAndWhatIsListed(t *testing.T) {
	t.Parallel()
	f := forgetest.Must(forgetest.NewGitHub(forgetest.Options{Dir: t.TempDir()}))
	t.Cleanup(func() { _ = f.Close() })
	c, connected := configured(t, "acme/*, acme/infra, acme/payroll", fmt.Sprintf("github: {webUrl: %q, apiUrl: %q, token: %q, webhookSecrets: [s]}\n", f.URL(), f.APIURL(), f.Token(f.User("chant")))+
		"submoduleRepositories: [acme/modules]\ncredentials: [{repository: acme/dns, env: prod, plan: {env: {KEY: value}}}]\n")
	server := unwired(c, connected, sqltest.Open(t))
	c.StateDir = t.TempDir()
	s := forgetest.Must(server.wireSites(t.Context()))
	fakes := map[string]*forgetest.Repo{}
	repos := map[string]engine.Repo{}
	names := []string{"dns", "infra", "modules", "payroll", "web"}
	for _, name := range names {
		fakes[name] = forgetest.Must(f.CreateRepo("acme", name))
		fakes[name].SetPermission(f.User("chant"), "admin")
		repos[name] = forgetest.Must(s.Discover(t.Context(), "acme/"+name)).Repo
	}
	errMinted := errors.New("asked for a module token")
	tokens := &credentials.ModuleTokens{
		Listed: []config.ModuleRepository{{Repo: repos["modules"], WebURL: f.URL()}}, Now: time.Now,
		Forge: func(context.Context, engine.Repo) (forges.Forge, error) { return nil, errMinted },
	}
	// gets lists the repositories that a repository can fetch, and its credentials.
	gets := func(repo engine.Repo) string {
		var got []string
		for _, name := range names {
			_, allowed, err := s.gitAuth(repo).Allowed(t.Context(), forgetest.Must(url.Parse(fakes[name].GitURL())))
			if forgetest.Must(allowed, err) {
				got = append(got, name)
			}
		}
		sets := rootCredentials{configuredCredentials: configuredCredentials{config: c, listedAs: s.listedAs}, modules: tokens}
		pairs, _, err := sets.Open(t.Context(), stage.Access{Repo: repo, Env: "prod", Kind: stage.ForPlan})
		if err != nil && strings.Contains(err.Error(), errMinted.Error()) {
			pairs = []string{"MODULES"}
		}
		return strings.Join(append(got, pairs...), " ")
	}
	for name, want := range map[string]string{"infra": "infra modules MODULES", "payroll": "modules payroll MODULES", "dns": "dns KEY=value", "web": "web"} {
		if got := gets(repos[name]); got != want || !s.serves(repos[name]) {
			t.Errorf("%s gets %q, want %q", name, got, want)
		}
	}

	fakes["dns"].Rename("zones")
	fakes["web"].Rename("dns")
	taker := repos["web"]
	taker.Name = "dns"
	forgetest.Must(0, s.Know(t.Context(), taker))
	if got := gets(taker); got != "web" {
		t.Errorf("a match that takes a name with credentials gets %q", got)
	}
}
