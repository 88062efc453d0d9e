//go:build e2e || soak

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// standIn wraps a real Terraform, and behaves as choudoufu, a Terraform fork, documents for a root without a state.
const standIn = `#!/bin/sh
case "$1 $*" in
"plan "*" -json"*) echo 'Error: -json is not supported' >&2; exit 1;;
"apply "*) if [ -s %[1]q ]; then cat %[1]q >&2; exit 3; fi;;
esac
exec %[2]q "$@"
`

func TestChoudoufusRefusalIsAMovedTarget(t *testing.T) {
	w := newWorkspace(t, map[string]string{
		"chant.config.json":  `{"lexicons": ["terraform"], "terraform": {"roots": {"net": {"dir": "net", "binary": "choudoufu", "estate": "net"}}}}`,
		"net.component.yaml": component("net", "", "{kind: terraform-apply, root: net}"),
		"net/main.tf":        `resource "terraform_data" "a" {}`, "net/estate.chdf.hcl": "estate = \"net\"\r\n",
	})
	refusal := filepath.Join(w.targets, "refusal")
	if err := os.WriteFile(filepath.Join(w.targets, "choudoufu"), fmt.Appendf(nil, standIn, refusal, testenv.Planner(t)), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", w.targets+":"+os.Getenv("PATH"))
	w.write(refusal, "Error: something else")
	w.runApproving(Failed, "apply", "")
	w.write(refusal, "Error: The approved plan no longer matches the live system")
	if w.expect(Refused, w.run("apply", "--json")); !strings.Contains(w.stdout, `"moved": true`) || !strings.Contains(w.stdout, `"planner": "choudoufu"`) {
		t.Errorf("the report: %s", w.stdout)
	}
	w.write(refusal, "")
	w.expect(Done, w.run("apply", ""))
	w.push(map[string]string{"net/estate.chdf.hcl": `estate = "other"`})
	w.expect(Failed, w.run("apply", ""))
}

func TestAGroupsRootIsLeftWithoutSecrets(t *testing.T) {
	t.Parallel()
	backend := "terraform {\n backend \"local\" { path = \"TARGETS/%s\" }\n}\n"
	w := newWorkspace(t, map[string]string{
		"net.component.yaml": component("net", "", "{kind: terraform-apply, root: net, dir: net}"),
		"app.component.yaml": component("app", "", "{kind: terraform-apply, root: app, dir: app, vars: {id: {stackOutput: {stack: net, name: id}}, size: large, pin: hidden1}}"),
		"net/main.tf":        fmt.Sprintf(backend, "net") + `output "id" { value = "x" }`,
		"app/main.tf":        fmt.Sprintf(backend, "app") + "variable \"id\" { type = string }\nvariable \"size\" {}\nvariable \"given\" {}\nvariable \"pin\" { sensitive = true }\n",
	})
	w.environ = []string{"TF_VAR_given=hidden2"}
	w.expect(Refused, w.run("apply", "--pass-env TF_VAR_given --writable "+w.targets))
	files, _ := filepath.Glob(filepath.Join(w.dir, ".chant-compose/net/*"))
	root, _ := os.ReadFile(filepath.Join(w.dir, ".chant-compose/net/main.tf"))
	for text, want := range map[string]bool{`"../../app"`: true, "module.m1.id": true, "large": true, "hidden": false} {
		if strings.Contains(string(root), text) != want {
			t.Errorf("contains %s: %t\n%s", text, !want, root)
		}
	}
	if status := gittest.Run(t, w.dir, "status", "--short"); len(files) != 2 || status != "" {
		t.Errorf("left %q; git status: %s\n%s", files, status, w.stderr)
	}
}
