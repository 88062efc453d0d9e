//go:build soak

package app

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/sqltest"
)

func TestWhatIsServedFollowsTheForgeAndTheSettings(t *testing.T) {
	t.Parallel()
	for key, start := range map[string]func(forgetest.Options) (*forgetest.Forge, error){"github": forgetest.NewGitHub, "gitlab": forgetest.NewGitLab, "forgejo": forgetest.NewGitea} {
		t.Run(key, func(t *testing.T) {
			t.Parallel()
			f := forgetest.Must(start(forgetest.Options{Dir: t.TempDir()}))
			t.Cleanup(func() { _ = f.Close() })
			db, dir := sqltest.Open(t), t.TempDir()
			serve := func(repositories, more string) *sites {
				c, connected := configured(t, repositories, fmt.Sprintf("%s: {webUrl: %q, apiUrl: %q, token: %q, webhookSecrets: [s]}\n", key, f.URL(), f.APIURL(), f.Token(f.User("chant")))+more)
				c.StateDir = dir
				return forgetest.Must((unwired(c, connected, db)).wireSites(t.Context()))
			}
			fakes := map[string]*forgetest.Repo{}
			for _, name := range []string{"infra", "old"} {
				fakes[name] = forgetest.Must(f.CreateRepo("acme", name))
				fakes[name].SetPermission(f.User("chant"), "admin")
				forgetest.Must(fakes[name].Commit("main", map[string]string{
					"chant.workspace.json": `{"name": "w", "schema": 1}`, "envs/db/main.tf": "",
					"chant.config.json": `{"terraform": {"plainRoots": true, "roots": {"db": {"dir": "envs/db"}}}}`,
				}, f.User("chant")))
			}
			// sweep says what is swept through the pattern, what the pages list, and what jobs can open.
			sweep := func(s *sites, want string) {
				t.Helper()
				got := fmt.Sprint(len(forgetest.Must(s.Matched(t.Context()))), " matched")
				for _, name := range s.Listed() {
					if _, err := s.Discover(t.Context(), name); errors.Is(err, matching.ErrArchived) {
						got += ", " + name + " is archived"
					}
				}
				stored := forgetest.Must(s.repos.List(t.Context()))
				for _, repo := range forgetest.Must(s.shown(t.Context(), stored)) {
					got += ", shows " + repo.Name
				}
				for _, repo := range stored {
					if _, err := s.Open(t.Context(), repo.Key()); err == nil {
						got += ", opens " + repo.Name
					}
				}
				if got != want {
					t.Errorf("%s, want %s", got, want)
				}
			}
			const both = "1 matched, shows infra, shows old, opens infra, opens old"
			s := serve("acme/*, acme/infra", "")
			sweep(s, both)
			fakes["infra"].SetArchived(true)
			fakes["old"].SetArchived(true)
			sweep(s, "0 matched, acme/infra is archived, shows infra")
			if listed := forgetest.Must(s.installedMatches(t.Context())); len(listed) > 0 {
				t.Errorf("the forge's list has %v", listed)
			}
			fakes["infra"].SetArchived(false)
			fakes["old"].SetArchived(false)
			for _, repo := range forgetest.Must(s.repos.List(t.Context())) { // as a webhook does
				forgetest.Must(0, s.Know(t.Context(), repo.Repo))
			}
			if got := s.reached()[0]; got.Err != nil {
				t.Errorf("before the next sweep, the overview says of %s: %v", got.Name, got.Err)
			}
			sweep(s, both)

			host := strings.TrimPrefix(f.URL(), "http://")
			s = serve("acme/infra, acme/gone, labs/*", "submoduleRepositories: [acme/old, acme/old.git]\ncredentials: [{repository: acme/infra, env: Prod}, "+
				fmt.Sprintf("{repository: acme/infra, env: prod, name: data, roots: [db, envs/db], owners: ['%s@%s:lead']}]\n", key, host))
			sweep(s, "0 matched, shows infra, opens infra")
			client := forgetest.Must(s.Open(t.Context(), s.reached()[0].Key))
			forgetest.Must(client.TipOf(t.Context(), "main"))
			check := &settingsCheck{sites: s, stage: &stage.Stage{Dir: t.TempDir(), NewID: rand.Text}, envs: map[string]envsAt{}}
			var got []string
			for _, finding := range forgetest.Must(check.Unmatched(t.Context())) {
				got = append(got, strings.Join(strings.Fields(finding.Message)[:2], " "))
			}
			const want = `repositories[1]: "acme/gone", repositories[2]: "labs/*", credentials[0].env: "Prod", credentials[1].roots: "envs/db", submoduleRepositories[1]: "acme/old.git"`
			if strings.Join(got, ", ") != want {
				t.Errorf("the overview reports %q, want %s", got, want)
			}
		})
	}
}
