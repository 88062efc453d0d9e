//go:build e2e || soak

package scenarios_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

const localBackend = "terraform {\n  backend \"local\" {}\n}\n\n"

// withTerraform replaces the stand-in, and empties the roots and their states.
func withTerraform(w *world, files map[string]string) {
	w.terraform = testenv.Planner(w.t)
	for _, name := range []string{"a", "b"} {
		w.check(os.Remove(w.state(name)))
		files["roots/"+name+"/main.tf"] = localBackend
	}
}

// network is root a. When cidr changes, a plan does not know the output name either.
func network(cidr string) map[string]string {
	return map[string]string{"roots/a/main.tf": localBackend + fmt.Sprintf(`
resource "terraform_data" "net" { input = { cidr = %q, name = "main" } }
output "cidr" { value = terraform_data.net.output.cidr }
output "name" { value = terraform_data.net.output.name }
output "id" { value = terraform_data.net.id }
`, cidr)}
}

// deliver approves and merges a change, and waits until it has applied.
func deliver(w *world, branch string, files map[string]string) {
	w.t.Helper()
	p := w.open(w.forge.User("bob"), branch, files)
	w.say(p, remark{"alice", w.line(p, "prod", "pr-"), counted("")})
	w.merge(p)
	w.noted(p, "prod", ": applied")
}

// proposeReader opens a pull request in which root b begins to use an expression of a's outputs, which it calls net.
func proposeReader(w *world, branch, expression string) *forgetest.Pull {
	return w.open(w.forge.User("bob"), branch, map[string]string{"roots/b/main.tf": localBackend + fmt.Sprintf(`
data "terraform_remote_state" "a" {
  backend = "local"
  config  = { path = %q }
}
resource "terraform_data" "reader" { input = %s }
`, w.state("a"), strings.ReplaceAll(expression, "net.", "data.terraform_remote_state.a.outputs."))})
}

var planLink = regexp.MustCompile(`/plans/\d+`)

// planID identifies the stored plan that a note shows.
func planID(w *world, p *forgetest.Pull, env string) string {
	w.t.Helper()
	return planLink.FindString(w.noted(p, env, "/plans/"))
}

func TestAnOpenPlanFollowsTheOutputsThatItReads(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{`"prod", "blockMerge": true`}, withTerraform)
	w.react = server(w)
	deliver(w, "first", network("10.1.0.0/16"))
	reader := proposeReader(w, "reader", "net.cidr")
	unchanged := proposeReader(w, "unchanged", `endswith(net.cidr, "/16")`)
	other := proposeReader(w, "other", "net.name")
	for _, p := range []*forgetest.Pull{reader, unchanged} {
		w.say(p, remark{"alice", w.line(p, "prod", "pr-"), counted("")})
		w.status(p, "chant/plan", "success", "")
	}
	w.noted(reader, "prod", "10.1.0.0/16")
	unchangedPlan, otherPlan := planID(w, unchanged, "prod"), planID(w, other, "prod")

	deliver(w, "second", network("10.2.0.0/16"))
	w.noted(reader, "prod", "10.2.0.0/16")
	w.status(reader, "chant/plan", "pending", "")
	w.status(unchanged, "chant/plan", "success", "")
	if planID(w, unchanged, "prod") == unchangedPlan {
		t.Error("a reader of the changed output was not planned again")
	}
	if planID(w, other, "prod") != otherPlan {
		t.Error("a reader of an output that kept its value was planned again")
	}
}
