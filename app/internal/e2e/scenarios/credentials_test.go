//go:build e2e || soak

package scenarios_test

import (
	"encoding/base64"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// withRoles gives the root b an entry of its own. The stand-in stores what each plan and apply got.
func withRoles(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, "server", []string{`"prod", "applyBy": "root"`})
	const note = `case $1 in plan | apply) echo "$AWS_ROLE_ARN ${TOLD-} $(cat "$AWS_WEB_IDENTITY_TOKEN_FILE")" >"$(state).$1-login" ;; esac` + "\n"
	w.check(os.WriteFile(w.terraform, []byte(strings.Replace(string(forgetest.Must(os.ReadFile(w.terraform))), "command=$1", note+"command=$1", 1)), 0o700))
	w.settings = fmt.Sprintf(`credentials: [
		{repository: acme/infra, env: prod, plan: {awsRole: "%[1]sread"}, apply: {awsRole: "%[1]swrite"}},
		{repository: acme/infra, env: prod, name: data, roots: ["b*"], owners: ["%[2]s:@acme/Data"], plan: {awsRole: "%[1]sread-data"},
			apply: {awsRole: "%[1]swrite-data", command: [sh, -c, "test ! -e %[3]s && echo TOLD=$CHANT_PHASE-$CHANT_ROOT"]}}]`,
		"arn:aws:iam::123456789012:role/", strings.Replace(w.forge.URL(), "http://", "github@", 1), w.state("b")+".no-login")
	w.repo.SetPermission(w.forge.User("dba"), "write")
	w.forge.Team("acme", "data").Add(w.forge.User("dba"))
	w.react = server(w)
	return w
}

// loggedIn matches the role and the claims of a root's last plan or apply.
func (w *world) loggedIn(name, phase, want string) {
	w.t.Helper()
	text, _ := os.ReadFile(w.state(name) + "." + phase + "-login")
	parts := append(strings.Split(string(text), "."), "")
	if got := parts[0] + string(forgetest.Must(base64.RawURLEncoding.DecodeString(parts[1]))); !regexp.MustCompile(want).MatchString(got) {
		w.t.Fatalf("the %s of %s got %q, want %s", phase, name, got, want)
	}
}

func TestEachRootGetsItsOwnToken(t *testing.T) {
	t.Parallel()
	w := withRoles(t)
	a, b := w.propose("a", "second"), w.propose("b", "second")
	w.say(a, remark{"alice", w.line(a, "prod", "pr-1"), counted("")})
	w.line(b, "prod", "pr-2")
	w.merge(a, b)
	w.status(a, "chant/apply", "success", "applied")
	w.loggedIn("a", "apply", `role/write .*"approvers":\["[^"]*:alice"\].*"digest":"jcs1-.*/acme/infra:env:prod:phase:apply:entry:default:root:a"`)
	w.loggedIn("b", "plan", `role/read-data .*:phase:plan:entry:data:root:b"`)
	w.loggedIn("b", "apply", "^$")
	w.say(b, remark{"dba", w.line(b, "prod", "green-"), counted("")})
	w.status(b, "chant/apply", "success", "applied")
	w.loggedIn("b", "apply", `role/write-data apply-b .*"approvers":\["[^"]*:dba"\].*:entry:data:root:b"`)
}

func TestAnApplyWaitsForItsCredentials(t *testing.T) {
	t.Parallel()
	w := withRoles(t)
	p := w.propose("b", "second")
	w.say(p, remark{"dba", w.line(p, "prod", "pr-1"), counted("")})
	w.check(os.WriteFile(w.state("b")+".no-login", nil, 0o600))
	w.merge(p)
	w.watch.Busy = true
	w.await("the cause in the commit's status", func() bool {
		return slices.ContainsFunc(w.repo.AllStatuses(forgetest.Must(w.repo.Head("main"))), func(s forgetest.Status) bool {
			return s.State == "failure" && strings.Contains(s.Description, "could not load the apply credentials")
		})
	})
	w.holds("b", "first")
	w.check(os.Remove(w.state("b") + ".no-login"))
	w.watch.Busy = false
	w.status(p, "chant/apply", "success", "applied")
	w.holds("b", "second")
}

func TestAMovedRootNeedsAGrant(t *testing.T) {
	t.Parallel()
	w := withRoles(t)
	declared := forgetest.Must(w.repo.ReadFile("main", "chant.config.json"))
	move := func(dir string) *forgetest.Pull {
		files := root(dir, "second")
		files["chant.config.json"] = strings.Replace(declared, "roots/b", "roots/"+dir, 1)
		return w.open(w.forge.User("bob"), dir, files)
	}
	p := move("here")
	line := regexp.MustCompile(`(?m)^chant grant .*`).FindString(w.noted(p, "prod", "\nchant grant prod data "))
	w.say(p, remark{"robot-admin", line, refused("only")})
	w.loggedIn("b", "plan", "^$")
	w.say(p, remark{"dba", line, counted("Planning again")})
	w.say(p, remark{"alice", w.line(p, "prod", "pr-1"), counted("")})
	w.noted(move("there"), "prod", "\nchant grant prod data ")
	w.merge(p)
	w.status(p, "chant/apply", "success", "applied")
	w.holds("b", "second")
	back := w.open(w.forge.User("bob"), "back", map[string]string{"chant.config.json": declared})
	w.noted(back, "prod", "\nchant grant prod data ")
}

func TestANewCommandNeedsAGrant(t *testing.T) {
	t.Parallel()
	w := withRoles(t)
	files := w.checkScript("v1")
	files["backup.component.json"] = `{"name": "backup", "dependsOn": [], "deploy": [{"phase": "Run", "steps": ` + checkSteps + `}]}`
	declared := strings.Replace(forgetest.Must(w.repo.ReadFile("main", "chant.workspace.json")), `"components": ["a", "b"]`, `"components": ["a", "b*"]`, 1)
	first := w.open(w.forge.User("bob"), "declare", map[string]string{"chant.workspace.json": declared})
	w.merge(first)
	w.status(first, "chant/apply", "success", "nothing to apply")
	w.noted(w.open(w.forge.User("bob"), "command", files), "prod", "\nchant grant prod data ")
	w.ran("")
}
