//go:build soak

package scenarios_test

import "testing"

func TestAReplacementWithOneApprover(t *testing.T) {
	onHosts(t, "server", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"prod", "applyBy": "root", "requireReview": true, "minApprovals": 1`})
		w.onlyAliceApproves()
		w.react = hosts[host](w)
		w.merge(w.open(w.forge.User("bob"), "first", map[string]string{"NOTES.md": "text"})) // a repair needs a green commit
		p := w.open(w.forge.User("bob"), "docs", map[string]string{"README.md": "text"})
		const replace = "chant replace prod a terraform_data.service"
		w.say(p, remark{"alice", replace, counted("Queued")})
		w.repaired(p, 1, "Ask a colleague to post the same command")
		w.say(p, remark{"bob", replace, counted("Queued")})
		line := w.repaired(p, 2, "1 to replace")
		w.say(p, remark{"bob", line, refused("not among them")}, remark{"alice", line, counted("")})
		w.repaired(p, 2, "is done.")
	})
}
