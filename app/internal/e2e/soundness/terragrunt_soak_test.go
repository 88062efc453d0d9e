//go:build soak

package soundness_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestAPullRequestOfUnitsAppliesNoMock(t *testing.T) {
	testenv.OnPath(t, "terragrunt")
	w := newWorld(t, project{groups: true, roots: []root{{name: "net", tf: plain("one")}, {name: "app", tf: reader}}}, settings{})
	w.start()
	pr := w.propose("units", map[string]string{
		"roots/net/terragrunt.hcl": "",
		"roots/app/terragrunt.hcl": `dependency "net" {
  config_path  = "../net"
  mock_outputs = { value = "a mock" }
}
inputs = { from = substr(dependency.net.outputs.value, 0, 10) } # a stand-in cannot replace this input`,
	})
	w.approved(pr)
	for _, want := range []string{"reads a mock", "provisional, on mock outputs", "Terragrunt unit"} {
		if !strings.Contains(w.note(pr), want) {
			t.Errorf("the note lacks %q:\n%s", want, w.note(pr))
		}
	}
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitRound(pr, "pr-apply-round-2")
	w.holds("net", "one")
	w.approveRound(pr, merge, "pr-apply-round-2")
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("app", "reads one")
}
