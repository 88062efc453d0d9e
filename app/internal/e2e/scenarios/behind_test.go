//go:build e2e || soak

package scenarios_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestAnEditFollowsARootThatItsBaseHasMoved(t *testing.T) {
	onHosts(t, "job", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"prod", "applyBy": "root"`})
		w.react = hosts[host](w)
		bob, edit := w.forge.User("bob"), w.propose("a", "second")

		files := root("moved", "first")
		files["chant.config.json"] = strings.Replace(forgetest.Must(w.repo.ReadFile("main", "chant.config.json")), "roots/a", "roots/moved", 1)
		forgetest.Must(w.repo.Commit("move", files, bob))
		forgetest.Must(w.repo.Remove("move", bob, "roots/a/main.tf"))
		w.merge(w.open(bob, "move", map[string]string{"README.md": "moved"}))

		forgetest.Must(w.repo.Commit("a-second", map[string]string{"NOTES.md": "behind main"}, bob))
		w.pushed(edit)
		w.say(edit, remark{"alice", w.line(edit, "prod", "pr-1"), counted("")})
		w.merge(edit)
		w.status(edit, "chant/apply", "success", "applied")
		w.holds("a", "second")
	})
}
