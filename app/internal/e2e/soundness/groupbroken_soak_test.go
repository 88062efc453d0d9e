//go:build soak

package soundness_test

import (
	"os"
	"testing"
)

// picky is a root that fails for one value of its input.
const picky = header + `variable "from" {
  type = string
  validation {
    condition     = var.from != "there"
    error_message = "Not there."
  }
}
resource "terraform_data" "service" {
  input = "reads ${var.from}"
}
output "value" { value = "at ${var.from}" }
`

// A group member's upstream cannot be planned again, so the member is blocked. The rest of its group gets a new plan,
// since a group's plan applies whole or not at all.
func TestWhatIsLeftOfAHeldGroupIsPlannedByItself(t *testing.T) {
	t.Parallel()
	p := grouped()
	p.roots[1].after = []string{"dns"}
	p.roots = append(p.roots, root{name: "dns", tf: picky, vars: readsFrom("zone")}, root{name: "zone", tf: plain("one")})
	w := newWorld(t, p, settings{})
	if err := os.WriteFile(w.StateFile("zone"), []byte(dnsState("here")), 0o600); err != nil {
		t.Fatal(err)
	}
	w.start()
	pr := w.propose("two", map[string]string{
		"roots/net/main.tf": plain("two"), "roots/app/main.tf": reader + "# two\n", "roots/dns/main.tf": picky + "# two\n",
	})
	w.approved(pr)
	merge := w.merged(pr, "merge")
	planned := w.tool.at(t, "plan", "end") // wait for a plan: a show may belong to the pull request's text plan
	w.green(merge)
	planned.wait(w.ctx)
	if err := os.WriteFile(w.StateFile("zone"), []byte(dnsState("there")), 0o600); err != nil {
		t.Fatal(err)
	}
	planned.release()
	w.awaitStatus(pr.Head(), "chant/apply", "failure", "dns")
	w.holds("net", "two")
	w.holds("app", "")
	w.holds("dns", "")
}
