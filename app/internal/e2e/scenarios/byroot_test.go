package scenarios_test

import "testing"

func TestAHotfixPassesAWaitingRoot(t *testing.T) {
	onHosts(t, "server", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"prod", "applyBy": "root"`})
		w.react = hosts[host](w)
		waiting, hotfix := w.propose("a", "second"), w.propose("b", "second")
		w.line(waiting, "prod", "pr-1")
		w.say(hotfix, remark{"alice", w.line(hotfix, "prod", "pr-2"), counted("")})
		w.merge(waiting)
		w.line(waiting, "prod", "green-")
		w.merge(hotfix)
		w.status(hotfix, "chant/apply", "success", "applied")
		w.holds("a", "first")
		w.holds("b", "second")

		w.say(waiting, remark{"alice", "chant freeze prod a --reason audit", counted("")})
		w.say(waiting, remark{"alice", w.line(waiting, "prod", "green-"), counted("")})
		w.noted(waiting, "prod", "is frozen by")
		w.holds("a", "first")
		w.say(waiting, remark{"alice", "chant unfreeze prod", counted("")})
		w.status(waiting, "chant/apply", "success", "applied")
		w.holds("a", "second")
		w.lacks(w.noted(hotfix, "prod", ": applied, approved by `alice`"), "`a`")
	})
}
