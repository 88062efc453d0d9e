//go:build e2e || soak

package scenarios_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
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

// onlyAliceApproves pushes a list of approvers in place of "minApprovals": 1.
func (w *world) onlyAliceApproves() {
	approvers := `"approvers": ["github@` + strings.TrimPrefix(w.forge.URL(), "http://") + `:alice"]`
	declared := strings.Replace(forgetest.Must(w.repo.ReadFile("main", "chant.workspace.json")), `"minApprovals": 1`, approvers, 1)
	forgetest.Must(w.repo.Commit("main", map[string]string{"chant.workspace.json": declared}, w.forge.User("alice")))
}

func TestFreezeComments(t *testing.T) {
	onHosts(t, "job", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"prod", "minApprovals": 1`})
		w.onlyAliceApproves()
		w.react = hosts[host](w)
		p := w.propose("a", "second")
		w.say(p, []remark{
			{"bob", "chant freeze prod --reason mine", refused("not among them")},
			{"bob", "chant correct prod c", refused("one of: a, b")}, // any writer may ask
			{"bob", "chant replace prod c terraform_data.service", refused("one of: a, b")},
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

// repaired waits for a comment with text about the nth repair, and returns its approve command, if any.
func (w *world) repaired(p *forgetest.Pull, n int, text string) (line string) {
	w.t.Helper()
	if w.host == "poller" { // the poller reads open pull requests last
		w.react(commented, p)
	}
	w.await(fmt.Sprintf("%q about repair %d", text, n), func() bool {
		return slices.ContainsFunc(w.repo.Comments(p.Number), func(c forgetest.Comment) bool {
			line = regexp.MustCompile(`(?m)^chant approve .*`).FindString(c.Body)
			return strings.HasPrefix(c.Body, fmt.Sprintf("<!-- chant-green-repair%d ", n)) && strings.Contains(c.Body, text)
		})
	})
	return line
}

func TestRepairComments(t *testing.T) {
	onHosts(t, "server", func(t *testing.T, host string) {
		t.Helper()
		w := newWorld(t, host, []string{`"prod", "applyBy": "root", "requireReview": true`})
		w.react = hosts[host](w)
		waiting, p := w.propose("b", "second"), w.open(w.forge.User("bob"), "docs", map[string]string{"README.md": "text"})
		w.line(waiting, "prod", "pr-1")
		w.merge(waiting)
		lineOfB := w.line(waiting, "prod", "green-")
		w.say(p, []remark{
			{"reader", "chant replace prod a terraform_data.service", refused("write permission")},
			{"alice", "chant replace prod c terraform_data.service", refused("one of: a, b")},
			{"alice", "chant unlock prod a --lock-id 12", refused("administrator")},
			{"alice", "chant replace prod a terraform_data.service", counted("Queued")},
		}...)
		line := w.repaired(p, 1, "1 to replace")
		w.say(p, remark{"alice", line, refused("asked for this repair")}, remark{"bob", "chant revoke", counted("")})
		w.revoked("green-repair1")
		w.say(p, remark{"bob", line, counted("")})
		w.repaired(p, 1, "is done.")

		w.check(os.WriteFile(w.state("a")+".lock", []byte("12"), 0o600))
		w.say(p, remark{"bob", line, refused("")}, remark{"robot-admin", "chant unlock prod a --lock-id 12", counted("Queued")})
		w.repaired(p, 2, "is done.")
		if _, err := os.Stat(w.state("a") + ".lock"); err == nil {
			t.Error("the state is still locked")
		}
		w.holds("b", "first")
		w.say(waiting, remark{"alice", lineOfB, counted("")})
		w.status(waiting, "chant/apply", "success", "applied")
		if applies := string(forgetest.Must(os.ReadFile(w.state("a") + ".applies"))); applies != "\"first\"\n" {
			t.Errorf("a applied %q, want one replacement", applies)
		}
	})
}
