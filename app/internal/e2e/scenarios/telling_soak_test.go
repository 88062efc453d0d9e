//go:build soak

package scenarios_test

import (
	"testing"

	"github.com/chant-bot/chant/engine/alerts"
)

func TestALaterFixSupersedesAFailedChange(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "job", []string{`"prod", "applyBy": "root"`})
	w.react = jobs(w)
	repair := w.failApplies("a")
	first := w.propose("a", "second")
	w.say(first, remark{"alice", w.line(first, "prod", "pr-1"), counted("")})
	w.merge(first)
	repair()
	fix := w.propose("a", "third")
	w.say(fix, remark{"alice", w.line(fix, "prod", "pr-2"), counted("")})
	w.merge(fix)
	w.noted(fix, "prod", "1 updated in 1 root")
	w.noted(first, "prod", ": superseded")
	w.lacks(w.noted(first, "prod", "**failed:** update"), "To revoke")
	w.told(first, string(alerts.Superseded))
}
