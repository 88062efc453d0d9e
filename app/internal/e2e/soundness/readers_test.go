//go:build e2e || soak

package soundness_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// known is a root whose output is known when it is planned.
func known(value string) string {
	return strings.Replace(plain(value), "service.output", "service.input", 1)
}

// stateReader is a root that stores, and passes on, an expression in which VALUE is the output of another root.
func (w *world) stateReader(upstream, input string) string {
	return fmt.Sprintf(`terraform {
  backend "local" {}
}
data "terraform_remote_state" "up" {
  backend = "local"
  config  = { path = %q }
}
resource "terraform_data" "service" {
  input = %s
}
output "value" { value = terraform_data.service.input }
`, w.StateFile(upstream), strings.ReplaceAll(input, "VALUE", "data.terraform_remote_state.up.outputs.value"))
}

// newChain has applied net, app and web, each of which reads the one before.
func newChain(t *testing.T, applyBy string) *world {
	t.Helper()
	w := newWorld(t, project{
		envs:  []object{{"name": "prod", "branch": "main", "applyOnMerge": true, "applyBy": applyBy}},
		roots: []root{{name: "net", tf: known("none")}, {name: "app", tf: known("none")}, {name: "web", tf: known("none")}}, groups: true,
	}, settings{})
	w.start()
	w.begin()
	// No state exists yet, and still one approval is enough.
	w.delivers(w.propose("first", map[string]string{
		"roots/net/main.tf": known("one"), "roots/app/main.tf": w.stateReader("net", `"app ${VALUE}"`), "roots/web/main.tf": w.stateReader("app", `"web ${VALUE}"`),
	}))
	w.holds("web", "web app one")
	return w
}

// lands approves and merges a pull request, and makes its commit green.
func (w *world) lands(pr *forgetest.Pull) (merge string) {
	w.t.Helper()
	w.approved(pr)
	merge = w.merged(pr, "merge")
	w.green(merge)
	return merge
}

func (w *world) delivers(pr *forgetest.Pull) {
	w.t.Helper()
	w.lands(pr)
	w.endsWithoutApproval(pr)
}

// endsWithoutApproval fails at once if the apply waits.
func (w *world) endsWithoutApproval(pr *forgetest.Pull) {
	w.t.Helper()
	w.idle()
	if note := w.note(pr); strings.Contains(note, "chant approve green") {
		w.t.Fatalf("the apply asks for another approval:\n%s", note)
	}
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
}

// asks returns the line that the apply of a merge waits for. It fails at once if there is none.
func (w *world) asks(pr *forgetest.Pull, merge, reason string) string {
	w.t.Helper()
	w.idle()
	if note := w.note(pr); !strings.Contains(note, reason) || !strings.Contains(note, "chant approve green") {
		w.t.Fatalf("want a request for an approval, because %s:\n%s", reason, note)
	}
	return w.line(pr, "green-"+merge[:12])
}

func (w *world) says(pr *forgetest.Pull, text string) {
	w.t.Helper()
	must(w.Forge.As(w.Alice).Comment(pr, text))(w.t)
}

// setOutput changes the value in net's state, as an apply by hand would.
func setOutput(w *world, old, now string) {
	w.t.Helper()
	state := string(must(os.ReadFile(w.StateFile("net")))(w.t))
	if err := os.WriteFile(w.StateFile("net"), []byte(strings.Replace(state, `"value": "`+old+`"`, `"value": "`+now+`"`, 1)), 0o600); err != nil {
		w.t.Fatal(err)
	}
}

func TestReadersOfAKnownOutputNeedOneApproval(t *testing.T) {
	t.Parallel()
	w := newChain(t, "environment")
	pr := w.propose("two", tf("net", known("two")))
	w.awaitNote(pr, "web app two")
	w.awaitNote(pr, "planned with the new value of `app.value`")
	w.holds("app", "app one")
	w.delivers(pr)
	w.holds("web", "web app two")

	// The plan of app is the approved one whatever the value is, so only the value can stop it.
	runs := filepath.Join(w.State, "runs")
	hidden := w.stateReader("net", `"app two"`) + fmt.Sprintf(`resource "terraform_data" "script" {
  provisioner "local-exec" { command = "echo ${data.terraform_remote_state.up.outputs.value} >%s" }
}
`, runs)
	pr = w.propose("three", map[string]string{"roots/net/main.tf": known("three"), "roots/app/main.tf": hidden})
	applied := w.tool.at(t, "apply", "end")
	merge := w.lands(pr)
	applied.wait(w.ctx)
	setOutput(w, "three", "other")
	applied.release()
	w.asks(pr, merge, "`app` reads `net.value`: planned with `\"three\"`, now `\"other\"`")
	if value, err := os.ReadFile(runs); err == nil {
		t.Errorf("the provisioner ran with %s", value)
	}
}
