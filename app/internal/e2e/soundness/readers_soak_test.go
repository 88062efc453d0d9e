//go:build soak

package soundness_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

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
			pr := w.propose("two", map[string]string{"roots/net/main.tf": plain("two"), "roots/web/main.tf": web})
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
	pr := w.propose("two", tf("net", plain("two")))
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
