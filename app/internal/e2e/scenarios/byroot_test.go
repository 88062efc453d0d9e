//go:build e2e || soak

package scenarios_test

import (
	"strings"
	"testing"
)

func TestAHotfixPassesAWaitingRoot(t *testing.T) {
	onHosts(t, "job", func(t *testing.T, host string) {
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

func TestAHigherOrderWaitsForALowerOne(t *testing.T) {
	onHosts(t, "job", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"prod", "applyBy": "root"`}, func(_ *world, files map[string]string) {
			files["chant.config.json"] = strings.Replace(files["chant.config.json"], `"roots/a"`, `"roots/a", "order": 1`, 1)
		})
		w.react = hosts[host](w)
		lower, higher := w.propose("b", "second"), w.propose("a", "second")
		w.lacks(w.noted(lower, "prod", "pr-1"), "`a`")
		w.say(higher, remark{"alice", w.line(higher, "prod", "pr-2"), counted("")})
		repair := w.failApplies("b")
		w.merge(lower, higher)
		w.noted(higher, "prod", "waits for")
		w.holds("a", "first")

		w.say(lower, remark{"alice", w.line(lower, "prod", "green-"), counted("")})
		w.status(lower, "chant/apply", "failure", "")
		w.holds("a", "first")

		repair()
		w.say(lower, remark{"alice", "chant apply", counted("")})
		w.status(higher, "chant/apply", "success", "applied")
		w.holds("a", "second")
		w.holds("b", "second")
	})
}
