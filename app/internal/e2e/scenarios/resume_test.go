//go:build e2e || soak

package scenarios_test

import "testing"

func TestAnApplyCommentStaysWithItsPullRequest(t *testing.T) {
	onHosts(t, "server", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"prod", "applyBy": "root"`})
		w.react = hosts[host](w)
		a, b := w.propose("a", "second"), w.propose("b", "second")
		w.say(a, remark{"alice", w.line(a, "prod", "pr-1"), counted("")})
		w.say(b, remark{"alice", w.line(b, "prod", "pr-2"), counted("")})
		repairA, repairB := w.failApplies("a"), w.failApplies("b")
		w.merge(a, b)
		w.status(a, "chant/apply", "failure", "")
		w.status(b, "chant/apply", "failure", "")
		repairA()
		repairB()

		open := w.open(w.forge.User("bob"), "readme", map[string]string{"README.md": "text"})
		w.say(open, remark{"alice", "chant apply", refused("applying follows the merge")},
			remark{"alice", "chant apply prod c", refused("`chant apply prod a b`")}, remark{"alice", "chant apply a", refused("use one of: prod")})
		w.holds("a", "first")
		w.holds("b", "first")

		w.say(b, remark{"alice", "chant apply", counted("Resuming `b` in `prod`.")})
		w.status(b, "chant/apply", "success", "applied")
		w.holds("a", "first")
		w.say(b, remark{"alice", "chant apply", refused("nothing of this pull request is stopped.\n\nStill stopped in `prod`")})
		w.holds("a", "first")

		w.say(open, remark{"alice", "chant apply prod a", counted("Resuming `a` in `prod`.")})
		w.react(commented, open) // a poller reads open pull requests after its apply
		w.status(a, "chant/apply", "success", "applied")
		w.holds("a", "second")
		if host != "poller" { // the poller no longer reads these pull requests
			w.say(a, remark{"alice", "chant apply", refused("nothing of this pull request is stopped")})
			w.check(open.Close(w.forge.User("bob")))
			w.say(open, remark{"alice", "chant apply", refused("closed without a merge")})
		}
	})
}
