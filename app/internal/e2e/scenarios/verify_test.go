//go:build e2e || soak

package scenarios_test

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// checkScript notes each run under a label, and fails while "check" is set to fail.
func (w *world) checkScript(label string) map[string]string {
	return map[string]string{"checks/a.sh": fmt.Sprintf("cd %q\necho %s >>ran\ntest ! -e check.fail\n", w.dir, label)}
}

func (w *world) ran(want string) {
	w.t.Helper()
	text, _ := os.ReadFile(w.state("ran"))
	if got := strings.Join(strings.Fields(string(text)), " "); got != want {
		w.t.Fatalf("ran %q, want %q", got, want)
	}
}

// declareCheck commits a component a with further fields in its phase and in itself.
func (w *world) declareCheck(inPhase, inComponent string, files map[string]string) {
	maps.Copy(files, w.checkScript("v1"))
	files["a.component.json"] = `{"name": "a", "dependsOn": [], ` + inComponent + `"deploy": [{"phase": "Apply", ` + inPhase + `"steps": [{"kind": "terraform-apply", "root": "a"}]}]}`
	forgetest.Must(w.repo.Commit("main", files, w.forge.User("alice")))
}

const (
	checkSteps  = `[{"kind": "command", "run": "sh checks/a.sh"}]`
	verifyField = `"verify": [{"phase": "Check", "steps": ` + checkSteps + `}], `
)

func (w *world) proposeBoth() *forgetest.Pull {
	files := root("a", "second")
	maps.Copy(files, root("b", "second"))
	return w.open(w.forge.User("bob"), "both", files)
}

func TestAFailedVerifyStaysDue(t *testing.T) {
	t.Parallel()
	for host, env := range map[string]string{"job": `"prod"`, "server": `"prod", "applyBy": "root"`} {
		if host == "server" && !testenv.Soak {
			continue
		}
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, host, []string{env})
			w.declareCheck("", verifyField, map[string]string{
				"b.component.json": `{"name": "b", "dependsOn": ["a"], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": "b"}]}]}`,
			})
			w.react = hosts[host](w)
			repair := w.failApplies("check")
			p := w.proposeBoth()
			w.noted(p, "prod", "sh checks/a.sh")
			w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
			w.ran("")
			w.merge(p)
			w.noted(p, "prod", "the command exited with code 1")
			w.holds("a", "second")
			w.ran("v1")

			// Nobody approved this script, so it does not run, and b stays blocked.
			repair()
			fix := w.open(w.forge.User("bob"), "fix", w.checkScript("v2"))
			w.line(fix, "prod", "pr-2")
			w.merge(fix)
			line := w.line(fix, "prod", "green-")
			w.ran("v1")
			w.holds("b", "first")

			w.say(fix, remark{"alice", line, counted("")})
			w.status(fix, "chant/apply", "success", "applied")
			w.ran("v1 v2")
			w.holds("b", "second")
		})
	}
}

func TestAFailedVerifyHoldsTheNextEnvironment(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "job", []string{`"dev"`, `"prod"`})
	const both = `"branch": "main", "applyOnMerge": true, "applyBy": "root"`
	w.declareCheck("", verifyField, map[string]string{"chant.workspace.json": `{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true, "envs": [
		{"name": "dev", "gate": "dev", "components": ["a"], ` + both + `}, {"name": "prod", "after": "dev", "components": ["b"], ` + both + `}]}}`})
	w.react = jobs(w)
	repair := w.failApplies("check")
	p := w.proposeBoth()
	w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
	w.merge(p) // unapproved in dev, so its record does not name the check
	w.say(p, remark{"alice", w.line(p, "dev", "green-"), counted("")})
	w.holds("a", "second")
	forgetest.Must(w.repo.Commit("main", map[string]string{"notes.txt": "unrelated"}, w.forge.User("bob")))
	w.react(merged, p)
	w.ran("v1")
	w.holds("b", "first")

	repair()
	w.say(p, remark{"alice", "chant apply", counted("")})
	w.ran("v1 v1")
	w.holds("b", "second")
}

func TestOnFailureRunsOnlyApprovedCode(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "job", []string{`"prod"`})
	w.declareCheck(`"onFailure": `+checkSteps+", ", "", map[string]string{})
	w.react = jobs(w)
	w.failApplies("a")
	p := w.propose("a", "second")
	w.noted(p, "prod", "if its phase fails")
	w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
	forgetest.Must(p.Push(w.checkScript("v2"), w.forge.User("bob")))
	w.merge(p)
	w.ran("")
	w.say(p, remark{"alice", w.line(p, "prod", "green-"), counted("")})
	w.noted(p, "prod", "quota exceeded")
	w.ran("v2")
}
