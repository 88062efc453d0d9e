//go:build e2e || soak

package scenarios_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges/forgetest"
)

// offerHotfix merges a change that waits in dev, and returns the approve command that applies it to prod first.
func offerHotfix(t *testing.T, host string) (*world, *forgetest.Pull, string) {
	t.Helper()
	w := newWorld(t, host, []string{`"dev"`, `"prod"`}, func(_ *world, files map[string]string) {
		files["chant.workspace.json"] = `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "envs": [
			{"name": "dev", "gate": "dev", "components": ["a"], "branch": "main", "applyOnMerge": true},
			{"name": "prod", "after": "dev", "components": ["b"], "branch": "main", "applyOnMerge": true}]}}`
	})
	w.react = hosts[host](w)
	p := w.proposeBoth()
	w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
	w.merge(p)
	return w, p, regexp.MustCompile(`(?m)^chant approve .*-hotfix-.*`).FindString(w.noted(p, "prod", "Apply a hotfix"))
}

func TestAHotfixByComment(t *testing.T) {
	onHosts(t, "server", func(t *testing.T, host string) {
		t.Helper()
		w, p, offered := offerHotfix(t, host)
		line := strings.Replace(offered, report.ReasonPlaceholder, "the shop is down", 1)
		otherPlan := regexp.MustCompile(`(--plan \S+:)\w{8}`).ReplaceAllString(line, "${1}00000000")
		w.say(p, remark{"alice", offered, refused("needs a reason")}, remark{"reader", line, refused("")}, remark{"alice", otherPlan, refused("no hotfix with this plan")})
		w.holds("b", "first")

		w.say(p, remark{"alice", line, counted("")})
		w.noted(p, "prod", "applied")
		w.holds("b", "second")
		w.holds("a", "first")
		w.audited(`as a hotfix ("the shop is down")`)
	})
}
