//go:build e2e || soak

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestHooksNeedAnApprovalOfWhatTheyWrite(t *testing.T) {
	const app = `{"terraform": {"plainRoots": true, "roots": {"app": {"dir": "app"`
	w := newWorkspace(t, map[string]string{
		"chant.config.json": app + `, "dependsOn": ["net"]}, "net": {"dir": "net", "varFiles": ["pin.tfvars"], "hooks": {"beforeInit": ["sh ../generate.sh"]}}}}}`,
		"app/main.tf":       "terraform {\nbackend \"local\" { path = \"TARGETS/app.tfstate\" }\n}",
		"generate.sh":       "sed s/WORD/$(cat TARGETS/word)/ ../main.in >>main.tf\necho 'cva = \"uhagre2\"' | tr a-z n-za-m | tee pin.tfvars",
		"main.in": `terraform {
  backend "local" { path = "TARGETS/net.tfstate" }
}
variable "pin" { sensitive = true }
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo WORD ${var.pin} >TARGETS/ran" }
}`,
	})
	apply := func(word string, done bool, want string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(w.targets, "word"), []byte(word), 0o644); err != nil {
			t.Fatal(err)
		}
		if code := w.run("apply", "--writable "+w.targets); done {
			w.expect(Done, code)
		} else {
			w.expect(Refused, code)
		}
		if ran, _ := os.ReadFile(filepath.Join(w.targets, "ran")); string(ran) != want || strings.Contains(w.stdout+w.stderr, "hunter2") {
			t.Fatalf("the provisioner wrote %q, want %q:\n%s%s", ran, want, w.stdout, w.stderr)
		}
	}
	if apply("approved", false, ""); !strings.Contains(w.stdout+w.stderr, terraform.HooksRunAlone) {
		t.Errorf("no reason for leaving the group:\n%s%s", w.stdout, w.stderr)
	}
	w.approve()
	apply("other", false, "") // the plan's digest is the same
	w.approve()
	apply("other", true, "other hunter2\n")

	w.push(map[string]string{"chant.config.json": app + `}}}}`})
	apply("other", false, "other hunter2\n")
	w.approve()
	apply("other", true, "other hunter2\n")
	if state, err := os.ReadFile(filepath.Join(w.targets, "net.tfstate")); err != nil || strings.Contains(string(state), "terraform_data") {
		t.Errorf("the removed root was not destroyed: %s, %v", state, err)
	}
}

func TestHooksRunBeforeTerragrunt(t *testing.T) {
	testenv.OnPath(t, "terragrunt")
	files := twoUnits()
	delete(files, "app.component.yaml")
	files["chant.config.json"] = `{"terraform": {"roots": {"net": {"dir": "live/net", "hooks": {"beforeInit": ["printf made >>v.txt"]}}}}}`
	files["live/net/terragrunt.hcl"] = unitOf(`inputs = { v = file("v.txt") }`)
	w := newWorkspace(t, files)
	w.expect(Done, w.run("fan-out", "--writable "+w.targets))
	w.unitHolds("net", "made")
}
