//go:build e2e || soak

package app

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestAListedNameStaysWithItsRenamedRepository(t *testing.T) {
	t.Parallel()
	for _, ending := range []string{"the operator lists both", "the old one is deleted"} {
		t.Run(ending, func(t *testing.T) {
			t.Parallel()
			f, db := forgetest.Must(forgetest.NewGitHub(forgetest.Options{Dir: t.TempDir()})), sqltest.Open(t)
			t.Cleanup(func() { _ = f.Close() })
			create := func() *forgetest.Repo {
				repo := forgetest.Must(f.CreateRepo("acme", "infra"))
				repo.SetPermission(f.User("chant"), "admin")
				return repo
			}
			start := func(repositories string) *sites {
				c, forges := configured(t, repositories, fmt.Sprintf("github: {webUrl: %q, apiUrl: %q, token: %q, webhookSecrets: [s]}\n", f.URL(), f.APIURL(), f.Token(f.User("chant")))+
					"credentials: [{repository: acme/infra, env: prod, plan: {env: {KEY: value}}}]\n")
				s := &sites{
					config: c, forges: forges, db: db, repos: store.NewRepos(db), settings: store.NewSettings(db), now: time.Now, log: slog.New(slog.DiscardHandler),
					served: map[string]string{}, asked: map[string]error{}, conflicts: map[string]string{},
				}
				if err := s.recall(t.Context()); err != nil {
					t.Fatal(err)
				}
				return s
			}
			// check sweeps, and requires that only one of two repositories has the name and its credentials.
			check := func(s *sites, holder, other engine.Repo) {
				t.Helper()
				if got := forgetest.Must(s.Discover(t.Context(), "acme/infra")); got.Repo != holder || !s.serves(holder) {
					t.Errorf("acme/infra stands for %+v, want %+v", got.Repo, holder)
				}
				for repo, want := range map[engine.Repo]int{holder: 1, other: 0} {
					if got := forgetest.Must(configuredCredentials{config: s.config, listedAs: s.listedAs}.For(t.Context(), repo, "prod", stage.ForPlan)); len(got) != want {
						t.Errorf("%+v gets %d credentials, want %d", repo, len(got), want)
					}
				}
			}
			first, s := create(), start("acme/infra")
			old := forgetest.Must(s.Discover(t.Context(), "acme/infra")).Repo
			taker := old
			first.Rename("platform")
			old.Name = "platform"
			taker.ID = create().ID

			if err := s.Know(t.Context(), taker); err != nil || s.serves(taker) {
				t.Errorf("after its delivery, the new repository is served: %v, %v", s.serves(taker), err)
			}
			s = start("acme/infra")
			check(s, old, taker)
			if got := s.reached()[0].Conflict; !strings.Contains(got, "replace acme/infra with acme/platform") {
				t.Errorf("the operator is told %q", got)
			}

			if ending == "the old one is deleted" {
				first.Delete()
			} else if s = start("acme/infra, acme/platform"); !s.serves(old) {
				t.Error("the renamed repository is not served")
			}
			check(s, taker, old)
			if got := s.reached()[0].Conflict; got != "" {
				t.Errorf("the operator is still told %q", got)
			}
		})
	}
}
