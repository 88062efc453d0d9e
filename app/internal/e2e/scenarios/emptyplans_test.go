//go:build e2e || soak

package scenarios_test

import "testing"

func TestARevokedEmptyPlanStopsTheNextChange(t *testing.T) {
	onHosts(t, "job", func(t *testing.T, host string) {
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
		w.approve(change, "prod", "pr-2")
		w.write("alice", refactor, "chant revoke")
		w.react(commented, refactor)
		switch host { // the poller reads the comment before its next apply
		case "server":
			w.noted(change, "prod", "has no valid approval")
		case "job":
			w.revoked("pr-1")
		}
		w.merge(change)
		w.noted(change, "prod", "chant approve green-")
		w.noted(change, "prod", "has no valid approval")
		w.holds("a", "first")
		w.approve(change, "prod", "green-")
		w.holds("a", "second")
	})
}
