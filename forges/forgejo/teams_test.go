package forgejo_test

import (
	"io"
	"net/http"
	"path"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgejo"
	"github.com/chant-bot/chant/forges/forgetest"
)

func (w world) unitTeam(name, member string, units map[string]string) *forgetest.Team {
	team := w.Team("acme", name)
	team.Add(w.User(member))
	w.repo.SetTeamUnits(team, units)
	return team
}

func TestOnlyTeamsThatWriteCodeGiveWritePermission(t *testing.T) {
	t.Parallel()
	for name, start := range servers() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, start)
			expect := func(when string, carolWrites bool, hidden ...string) {
				t.Helper()
				for login, want := range map[string]bool{"carol": carolWrites, "dave": false, "erin": false, "guest": false} {
					if got := must(w.conn.Permission(t.Context(), w.key, w.User(login).Login))(t); (got == forges.Write) != want {
						t.Errorf("%s: %s has the permission %s", when, login, got)
					}
				}
				if got := must(w.conn.TeamProblems(t.Context(), w.key))(t); !slices.Equal(got.Hidden, hidden) || len(got.Overrated) > 0 {
					t.Errorf("%s: problems %+v, want hidden teams %v", when, got, hidden)
				}
			}
			w.repo.SetPermission(w.User("guest"), "read")
			expect("no teams", false)
			writers := w.unitTeam("writers", "carol", map[string]string{"repo.code": "write", "repo.wiki": "read"})
			expect("every team writes", true)
			readers := w.unitTeam("readers", "dave", map[string]string{"repo.code": "read", "repo.pulls": "read"})
			w.unitTeam("triage", "erin", map[string]string{"repo.code": "read", "repo.issues": "write", "repo.wiki": "write"})
			expect("chant is outside the organisation", false, "writers")
			readers.Add(w.bot)
			expect("chant is in another team", false, "writers")
			writers.Add(w.bot)
			expect("chant is in the team", true)
		})
	}
}

func TestTeamThatWritesOnlyIssues(t *testing.T) {
	t.Parallel()
	for name, start := range servers() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, start)
			w.unitTeam("writers", "carol", map[string]string{"repo.code": "write"})
			w.unitTeam("support", "dave", map[string]string{"repo.issues": "write"})
			overrated := must(w.conn.TeamProblems(t.Context(), w.key))(t).Overrated
			if name == "Forgejo" { // it reports dave as a writer
				if !slices.Equal(overrated, []string{"support"}) {
					t.Errorf("overrated teams: %v", overrated)
				}
			} else if got := must(w.conn.Permission(t.Context(), w.key, "dave"))(t); got != forges.NoAccess || len(overrated) > 0 {
				t.Errorf("dave has the permission %s; overrated teams: %v", got, overrated)
			}
		})
	}
}

func TestPersonalRepositoryHasNoTeams(t *testing.T) {
	t.Parallel()
	w := newWorld(t, forgetest.NewGitea)
	repo := must(w.CreateRepo("alice", "own"))(t)
	repo.SetPermission(w.bot, "admin")
	repo.SetPermission(w.bob, "read")
	key := engine.Repo{Instance: instance, ID: repo.ID, Owner: "alice", Name: "own"}
	if got := must(w.conn.Permission(t.Context(), key, "bob"))(t); got != forges.Read {
		t.Errorf("bob has the permission %s", got)
	}
}

// withoutTeams fails every request for a repository's teams.
type withoutTeams struct{}

func (withoutTeams) RoundTrip(r *http.Request) (*http.Response, error) {
	if path.Base(r.URL.Path) == "teams" {
		return nil, io.ErrUnexpectedEOF
	}
	return http.DefaultTransport.RoundTrip(r)
}

func TestTeamsAreReadOnlyForUsersBelowWrite(t *testing.T) {
	t.Parallel()
	w := newWorld(t, forgetest.NewGitea)
	conn := must(forgejo.New(forgejo.Config{Instance: instance, APIURL: w.APIURL(), Token: w.Token(w.bot), Transport: withoutTeams{}}))(t)
	if got := must(conn.Permission(t.Context(), w.key, "alice"))(t); got != forges.Write {
		t.Errorf("alice has the permission %s", got)
	}
	if got, err := conn.Permission(t.Context(), w.key, w.User("carol").Login); got != forges.NoAccess || err == nil {
		t.Errorf("carol has the permission %s, with the error %v", got, err)
	}
}
