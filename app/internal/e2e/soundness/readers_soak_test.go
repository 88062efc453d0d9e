//go:build soak

package soundness_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// cutsValue computes with its input, so it cannot be previewed with a stand-in.
const cutsValue = `"app ${substr(VALUE, 0, 3)}"`

func TestReadersAfterAnUnknownOutputShareOneRound(t *testing.T) {
	t.Parallel()
	for _, applyBy := range []string{"environment", "root"} {
		t.Run(applyBy, func(t *testing.T) {
			t.Parallel()
			w := newChain(t, applyBy)
			broken := filepath.Join(w.State, "broken")
			if err := os.WriteFile(broken, nil, 0o600); err != nil {
				t.Fatal(err)
			}
			// The path is unknown until the apply, which then fails without tainting anything.
			web := w.stateReader("app", `"web ${VALUE}"`) + fmt.Sprintf(`resource "terraform_data" "checked" {
  lifecycle {
    precondition {
      condition     = !fileexists("%s${substr(terraform_data.service.output, 0, 0)}")
      error_message = "It is broken."
    }
  }
}
`, broken)
			pr := w.propose("two", map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": w.stateReader("net", cutsValue), "roots/web/main.tf": web})
			w.awaitNote(pr, "because `net.value` is known only after apply")
			merge := w.lands(pr)
			w.says(pr, w.asks(pr, merge, "web app two"))
			w.awaitStatus(pr.Head(), "chant/apply", "failure", "")
			w.holds("app", "app two")
			if note := w.note(pr); strings.Contains(note, "`pr-apply-round-2`, applied") {
				t.Errorf("the round has not applied:\n%s", note)
			}

			// The round still covers what failed in it.
			if err := os.Remove(broken); err != nil {
				t.Fatal(err)
			}
			w.says(pr, "chant apply")
			w.endsWithoutApproval(pr)
			w.holds("web", "web app two")
		})
	}
}

func TestAReaderOfARevokedRoundWaits(t *testing.T) {
	t.Parallel()
	w := newChain(t, "environment")
	pr := w.propose("two", map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": w.stateReader("net", cutsValue)})
	merge := w.lands(pr)
	line := w.asks(pr, merge, "web app two")
	running := w.tool.at(t, "apply", "start")
	w.says(pr, line)
	running.wait(w.ctx)
	w.Forge.Advance(2e9)
	w.awaitReaction(must(w.Forge.As(w.Bob).Comment(pr, "chant revoke green-"+merge[:12]+" pr-apply-round-2"))(t), "+1")
	running.release()
	w.asks(pr, merge, "pr-apply-round-3")
	w.holds("web", "web app one")
}

func TestAnOutputAndALaterChangeOfItsReaderAddUp(t *testing.T) {
	t.Parallel()
	w := newChain(t, "root")
	first := w.propose("two", tf("net", known("two")))
	w.approved(first)
	w.merged(first, "merge")
	second := w.propose("more", map[string]string{"roots/app/more.tf": `resource "terraform_data" "more" {}`})
	w.delivers(second)
	w.endsWithoutApproval(first)
	w.holds("web", "web app two")
}

func TestAReaderThatFailsOnANewOutputGetsARound(t *testing.T) {
	t.Parallel()
	w := newChain(t, "root")
	made := filepath.Join(w.State, "two")
	net := known("two") + fmt.Sprintf("resource \"terraform_data\" \"file\" {\n  provisioner \"local-exec\" { command = \"printf made >%s\" }\n}\n", made)
	pr := w.propose("two", map[string]string{"roots/net/main.tf": net, "roots/app/main.tf": w.stateReader("net", `file("`+w.State+`/${VALUE}")`)})
	w.awaitNote(pr, "It does not plan with the new outputs of its upstreams")
	merge := w.lands(pr)
	w.says(pr, w.asks(pr, merge, "web made"))
	w.endsWithoutApproval(pr)
	w.holds("web", "web made")
}

func TestUnitsAndGroupsSupplyTheirPlannedOutputs(t *testing.T) {
	testenv.OnPath(t, "terragrunt")
	w := newWorld(t, project{groups: true, roots: []root{
		{name: "net", tf: known("none")},
		{name: "app", tf: passing, vars: readsFrom("net")},
		{name: "web", tf: known("none")},
		{name: "edge", tf: reader},
	}}, settings{})
	w.start()
	// net and app are a group. web reads the state of app, and edge is a unit that depends on web.
	w.delivers(w.propose("first", map[string]string{
		"roots/net/main.tf": known("one"), "roots/web/main.tf": w.stateReader("app", "VALUE"), "roots/web/terragrunt.hcl": "",
		"roots/edge/terragrunt.hcl": "dependency \"web\" {\n  config_path = \"../web\"\n  mock_outputs = { value = \"a mock\" }\n}\ninputs = { from = dependency.web.outputs.value }\n",
	}))
	w.holds("edge", "reads on from one")
	pr := w.propose("two", tf("net", known("two")))
	w.awaitNote(pr, "reads on from two")
	w.delivers(pr)
	w.holds("edge", "reads on from two")

	t.Log("a unit is previewed if the output of its dependency is unknown")
	w.delivers(w.propose("unknown", tf("web", plain("three"))))
	w.holds("edge", "reads three")
}

// After the merge, another value is pushed to net and applied by hand. The plan of app does not show it.
func TestAReaderWaitsForAValueThatWasApprovedWithoutIt(t *testing.T) {
	t.Parallel()
	w := newChain(t, "root")
	fixed := w.stateReader("net", `VALUE == "" ? "" : "the same for any value"`)
	pr := w.propose("two", map[string]string{"roots/net/main.tf": known("two"), "roots/app/main.tf": fixed})
	w.approved(pr)
	w.merged(pr, "merge")
	w.idle()
	pushed := must(w.Repo.Commit("main", tf("net", known("other")), w.Bob))(t)
	state := string(must(os.ReadFile(w.StateFile("net")))(t))
	if err := os.WriteFile(w.StateFile("net"), []byte(strings.ReplaceAll(state, `"one"`, `"other"`)), 0o600); err != nil {
		t.Fatal(err)
	}
	w.green(pushed)
	w.asks(pr, pushed, "`net.value` has another value than the approved plan was made with")
	w.holds("app", "app one")
}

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

// asks returns the approve command that the apply of a merge waits for. It fails at once if there is none.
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
