//go:build soak

package scenarios_test

import "testing"

func TestANoteDropsARevokedHalf(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{`"prod", "minApprovals": 2, "applyBy": "root"`})
	w.react = hosts["server"](w)
	p := w.propose("a", "second")
	w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
	w.merge(p)
	w.noted(p, "prod", "1 of 2 approvals, by alice")
	w.say(p, remark{"bob", "chant revoke", counted("")})
	w.lacks(w.noted(p, "prod", "waits for 2 approvals"), "1 of 2 approvals")
}

func TestNotesCountApprovalsOfEarlierPlans(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"root", "environment"} {
		t.Run(mode, func(t *testing.T) {
			onHosts(t, "server", func(t *testing.T, host string) {
				t.Helper()
				w := newWorld(t, host, []string{`"prod", "minApprovals": 2, "applyBy": "` + mode + `"`})
				w.react = hosts[host](w)
				p := w.propose("a", "second")
				w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
				w.merge(p)
				w.line(p, "prod", "green-")
				w.noted(p, "prod", "1 of 2 approvals, by alice")
				w.noted(p, "prod", "waits for 1 approval")
				w.say(p, remark{"bob", w.line(p, "prod", "green-"), counted("")})
				w.status(p, "chant/apply", "success", "applied")
				w.holds("a", "second")
				w.noted(p, "prod", "approved by `bob`, `alice`")
			})
		})
	}
}
