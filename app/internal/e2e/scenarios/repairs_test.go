package scenarios_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

func (w *world) frozen(env string, want map[string]bool) {
	w.t.Helper()
	holds := forgetest.Must(record.ParseHolds([]byte(forgetest.Must(w.repo.ReadFile("chant/lifecycle", record.HoldsPath("", env))))))
	for root, frozen := range want {
		if got := holds.Freeze(root) != nil; got != frozen {
			w.t.Fatalf("%s frozen: %v; holds: %s", root, got, holds.JSON())
		}
	}
}

func TestFreezeComments(t *testing.T) {
	t.Parallel()
	for name, start := range hosts {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, name, []string{`"prod", "minApprovals": 1`})
			approvers := `"approvers": ["github@` + strings.TrimPrefix(w.forge.URL(), "http://") + `:alice"]`
			declared := strings.Replace(forgetest.Must(w.repo.ReadFile("main", "chant.workspace.json")), `"minApprovals": 1`, approvers, 1)
			forgetest.Must(w.repo.Commit("main", map[string]string{"chant.workspace.json": declared}, w.forge.User("alice")))
			w.react = start(w)
			p := w.propose("a", "second")
			w.say(p, []remark{
				{"bob", "chant freeze prod --reason mine", refused("not among them")},
				{"alice", "chant freeze prod", refused("--reason")},
				{"alice", "chant freeze prdo --reason audit", refused("one of: prod")},
				{"alice", "chant freeze prod c --reason audit", refused("one of: a, b")},
				{"alice", "chant freeze prod --reason ask @bob", counted("Reason: `ask @bob`")},
			}...)
			w.say(p, remark{"robot-admin", "chant unfreeze prod b", counted("every root except `b`")})
			w.frozen("prod", map[string]bool{"a": true, "b": false})
			w.say(p, remark{"alice", "chant unfreeze prod", counted("Nothing is frozen in `prod`")})
			w.frozen("prod", map[string]bool{"a": false})
		})
	}
}
