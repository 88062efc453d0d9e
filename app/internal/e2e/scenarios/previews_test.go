//go:build e2e || soak

package scenarios_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/forges/forgetest"
)

// subnets is root a, with one resource for each name. A plan knows none of the outputs of a new one.
func subnets(names ...string) map[string]string {
	return map[string]string{"roots/a/main.tf": localBackend + fmt.Sprintf(`
resource "terraform_data" "subnet" { for_each = toset(%s) }
output "ids" { value = [for s in terraform_data.subnet : s.id] }
output "by_name" { value = { for name, s in terraform_data.subnet : name => s.id } }
output "last" { value = terraform_data.subnet[%q].id }
`, forgetest.Must(json.Marshal(names)), names[len(names)-1])}
}

// readerOf is a root whose code calls the outputs of another root "net".
func readerOf(w *world, name, upstream, code string) map[string]string {
	return map[string]string{"roots/" + name + "/main.tf": localBackend + fmt.Sprintf(`
data "terraform_remote_state" "up" {
  backend = "local"
  config  = { path = %q }
}
`, w.state(upstream)) + strings.ReplaceAll(code, "net.", "data.terraform_remote_state.up.outputs.") + "\n"}
}

// output returns an output of a root's state as JSON, or "".
func output(w *world, root, name string) string {
	var state struct {
		Outputs map[string]struct{ Value json.RawMessage }
	}
	data, _ := os.ReadFile(w.state(root)) // there is no state at first
	if strings.Contains(string(data), "known-after-apply") {
		w.t.Fatalf("the state of %s has a stand-in: %s", root, data)
	}
	_ = json.Unmarshal(data, &state)
	return strings.Join(strings.Fields(string(state.Outputs[name].Value)), "")
}

func TestAReaderOfAnUnknownOutputNeedsOneApproval(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "server", []string{`"prod", "applyBy": "root"`}, withTerraform)
	w.react = server(w)
	files := subnets("a", "b")
	files["roots/b/main.tf"] = readerOf(w, "b", "a", `
resource "terraform_data" "route" {
  for_each = toset(net.ids)
  input    = "via ${each.key}"
}
resource "terraform_data" "group" { input = { set = toset(net.ids), map = net.by_name } }
resource "terraform_data" "policy" { input = jsonencode({ Action = "s3:*", Resource = net.ids }) }
output "seen" { value = net.by_name }`)["roots/b/main.tf"]
	p := w.open(w.forge.User("bob"), "subnets", files)
	w.noted(p, "prod", `"via (known after apply)"`)
	w.noted(p, "prod", `"Action": "s3:*"`)
	w.say(p, remark{"alice", code(w, p, "prod"), counted("")})
	w.merge(p)
	w.noted(p, "prod", ": applied")
	if got, want := output(w, "b", "seen"), output(w, "a", "by_name"); got != want || want == "" {
		t.Errorf("b has %s, want %s", got, want)
	}
	w.check(cli.Audit(t.Context(), newCheckout(w).cliHost(), cli.AuditOptions{}))
}
