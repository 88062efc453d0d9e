package scenarios_test

import "testing"

func TestRevokingAnEmptyPlanUpdatesOtherNotes(t *testing.T) {
	onHosts(t, "server", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{byRoot})
		w.react = hosts[host](w)
		refactor := w.open(w.forge.User("bob"), "refactor", map[string]string{"roots/a/team.tf": "locals {\n  team = \"web\"\n}\n"})
		w.noted(refactor, "prod", "Optional: approve the code")
		w.approve(refactor, "prod", "pr-1")
		w.merge(refactor)
		w.noted(refactor, "prod", "chant apply for")
		change := w.propose("a", "second")
		w.lacks(w.noted(change, "prod", "chant approve pr-2"), "no valid approval")
		w.write("alice", refactor, "chant revoke")
		w.noted(change, "prod", "has no valid approval")
	})
}
