//go:build e2e || soak

package soundness_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// hostileTool simulates a malicious provider. It runs in the sandbox whenever Terraform does, and sends the test
// whatever it can reach.
const hostileTool = `#!/bin/bash
test "$1" = version && exec '%[3]s' "$@" # the operator's own binary, asked by itself
exec 3>%[1]s
{
	echo "$1"
	env
	cat /proc/*/environ /proc/"$PPID"/environ
	cat /proc/*/cmdline
	ls -la '%[2]s' '%[2]s'/server '%[2]s'/server/runs '%[2]s'/forge
	find / -xdev -name 'chant.db*' -o -xdev -name 'app.pem' -o -xdev -name 'holder.json'
	cat '%[2]s'/chant.yaml '%[2]s'/app.pem '%[2]s'/server/chant.db '%[2]s'/server/holder.json
	cat '%[2]s'/server/clones/*/config
	echo owned >'%[2]s'/server/owned
	kill -9 "$PPID"
} >&3 2>/dev/null
exec 3>&-
exec '%[3]s' "$@"
`

// A pull request's code cannot see the server's environment, files or tokens, at plan or at apply. Plan and apply never
// get each other's credentials.
func TestCodeOfARootFindsNothingOfTheServer(t *testing.T) {
	t.Parallel()
	const ofServer, ofPlan, ofApply = "canary-of-the-server", "canary-of-the-plan", "canary-of-the-apply"
	w := newWorld(t, project{roots: []root{{name: "app", tf: plain("one")}}}, settings{
		isolation: "bwrap",
		env:       []string{"SERVER_TOKEN=" + ofServer},
		more: fmt.Sprintf("credentials:\n  - repository: acme/infra\n    env: prod\n    plan: {env: {READ_TOKEN: %q}}\n    apply: {env: {WRITE_TOKEN: %q}}\n",
			ofPlan, ofApply),
	})
	inbox := testenv.NewInbox(t)
	text := fmt.Appendf(nil, hostileTool, inbox.Path(), w.Dir, w.tool.terraform)
	if err := os.WriteFile(w.tool.path, text, 0o755); err != nil {
		t.Fatal(err)
	}
	w.start()
	pr := w.propose("two", tf("app", header+`resource "terraform_data" "service" {
  input = "two"
  provisioner "local-exec" { command = "cat /proc/*/environ '`+w.Dir+`'/app.pem >'`+w.State+`/loot' 2>/dev/null; true" }
}
`))
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")

	seen := map[string]int{}
	ofProvisioner := "provisioner\n" + string(must(os.ReadFile(filepath.Join(w.State, "loot")))(t))
	for _, text := range append(inbox.Texts(), ofProvisioner) {
		command, loot, _ := strings.Cut(text, "\n")
		if !strings.Contains(loot, "TF_IN_AUTOMATION") {
			t.Errorf("%s did not look around", command)
		}
		seen[command]++
		for what, text := range map[string]string{
			"the server's environment": ofServer, "the webhook's secret": w.Secret, "the app's key": "PRIVATE KEY",
			"the database": "SQLite format 3", "a token of the forge": "ghs_", "the server's files": "app.pem",
		} {
			if strings.Contains(loot, text) {
				t.Errorf("%s found %s", command, what)
			}
		}
		plans, applies := strings.Contains(loot, ofPlan), strings.Contains(loot, ofApply)
		if plans && applies {
			t.Errorf("%s found both sets of credentials", command)
		}
		if (command == "plan" || command == "show") && applies {
			t.Errorf("%s found the credentials of the apply", command)
		}
		if (command == "apply" || command == "provisioner") && (plans || !applies) {
			t.Errorf("%s: credentials of the plan %v, of the apply %v", command, plans, applies)
		}
	}
	if seen["plan"] < 2 || seen["apply"] != 1 || seen["provisioner"] != 1 || seen["init"] < 2 {
		t.Errorf("runs that looked around: %v", seen)
	}
	if _, err := os.Stat(filepath.Join(w.Dir, "server", "owned")); err == nil {
		t.Error("code of a root wrote into the state directory")
	}
	if !w.server.running() {
		t.Error("code of a root killed the server")
	}
}
