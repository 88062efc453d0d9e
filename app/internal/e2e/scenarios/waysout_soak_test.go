//go:build soak

package scenarios_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

// The revocation is recorded at another gate than the lost approve command's, because a newer commit waits by then.
func TestALostLineIsRefusedAfterARevocation(t *testing.T) {
	onHosts(t, "only server", func(t *testing.T, host string) {
		t.Helper()
		w, p, offered := offerHotfix(t, host)
		w.forge.Faults.DropDeliveries("issue_comment", 1)
		lost := w.write("alice", p, strings.Replace(offered, report.ReasonPlaceholder, "the shop is down", 1))
		w.merge(w.open(w.forge.User("bob"), "readme", map[string]string{"README.md": "text"}))
		w.noted(p, "prod", "Apply a hotfix")
		w.say(p, remark{"alice", "chant revoke", counted("")})

		w.sweep()
		w.await("the refusal of the lost line", func() bool {
			_, reply := w.answer(p, lost)
			return strings.Contains(reply, "older than the last revocation")
		})
		w.holds("b", "first")
	})
}

func TestAnAdministratorWaivesTheLastKey(t *testing.T) {
	const identity = `"minReader": "0.108.0", "identity": {"gates": {"pr-apply": {}}}, `
	onHosts(t, "server", func(t *testing.T, host string) {
		t.Helper()
		var unsigned string
		w := newWorld(t, host, []string{`"prod"`}, func(_ *world, files map[string]string) {
			unsigned = files["chant.workspace.json"]
			files["chant.workspace.json"] = strings.Replace(unsigned, `"x-bot"`, identity+`"x-bot"`, 1)
			files[".chant/allowed_signers"] = "github:alice ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\n"
		})
		w.react = hosts[host](w)
		p := w.open(w.forge.User("robot-admin"), "unsign", map[string]string{"chant.workspace.json": unsigned})
		w.repo.SetPermission(w.forge.User("robot-admin"), "admin") // w.open has reset the permission
		note := w.noted(p, "prod", "an administrator")
		finding := regexp.MustCompile("`waive (\\w+)`").FindStringSubmatch(note)[1]
		waiver := "chant waive " + finding + regexp.MustCompile(` pr-1 pr-apply --plan \S+ --sources \S+`).FindString(note)
		w.say(p, remark{"alice", waiver, refused("administrator")}, remark{"robot-admin", waiver, counted("")})
		w.merge(p)

		next := w.propose("a", "second")
		w.say(next, remark{"alice", w.line(next, "prod", "pr-2"), counted("")})
		w.merge(next)
		w.status(next, "chant/apply", "success", "applied")
		w.audited(`robot-admin waived "(rules)`)
	})
}
