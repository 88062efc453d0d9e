//go:build soak

package scenarios_test

import (
	"testing"
	"time"
)

func TestALostLineDoesNotEndALaterCancellation(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{`"prod", "applyBy": "root"`}, nil)
	w.react = server(w)
	first := w.approved("a", "second")
	w.say(first, remark{"alice", "chant freeze prod --reason wait", counted("")})
	w.merge(first)
	next := w.open(w.forge.User("bob"), "comment", map[string]string{"roots/a/notes.tf": "# a note\n"})
	line := w.line(next, "prod", "pr-")
	w.check(w.watch.Idle(t.Context()))
	w.forge.Faults.DropDeliveries("issue_comment", 1)
	w.write("alice", next, line)
	time.Sleep(time.Until(w.forge.Now())) // the forge's clock is ahead of the server's, which dates the cancellation

	w.say(first, remark{"alice", "chant cancel", counted("")})
	w.sweep()
	w.status(next, "chant/plan", "success", "")
	w.noted(next, "prod", "approved by")
	w.merge(next)
	w.say(first, remark{"alice", "chant unfreeze prod", counted("")})
	w.check(w.watch.Idle(t.Context()))
	w.holds("a", "first")

	w.say(first, remark{"alice", "chant apply", counted("")})
	w.holds("a", "second")
}
