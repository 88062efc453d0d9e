package doctor_test

import (
	"testing"

	"github.com/chant-bot/chant/engine"
)

func TestTeamsOnGitea(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.Forgejo)
	w.repo.SetTeamUnits(w.forge.Team("acme", "ops"), map[string]string{"repo.code": "write"})
	w.repo.SetTeamUnits(w.forge.Team("acme", "readers"), map[string]string{"repo.code": "read"})
	w.expect("teams: warning…add chant's account to the team ops of acme")
}
