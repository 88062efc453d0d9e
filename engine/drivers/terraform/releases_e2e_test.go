//go:build e2e || soak

package terraform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestTerraformGetsConstVariablesWhereItTakesThem(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{
		"modules/v2/main.tf": `resource "terraform_data" "a" {}`, "roots/net/x.tfvars": "release = \"v2\"\nunused = 1",
		"roots/net/main.tf": backend + `variable "release" {
  type  = string
  const = true
}
module "m" { source = "../../modules/${var.release}" }
output "release" { value = var.release }`,
	})
	s.target.Root.VarFiles = []string{"x.tfvars"}
	d := s.driver(func(c *Config) { c.Binary = testenv.Terraform(t, "1.15") })
	var shown *TextPlan
	p, err := d.Plan(WithTextPlans(t.Context(), func(p *TextPlan, _ digest.Value) { shown = p }), s.fresh(d), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := shown.Render(t.Context()); err != nil || !strings.Contains(got, "module.m.terraform_data.a will be created") {
		t.Errorf("the text plan: %v\n%s", err, got)
	}
	p.Target = s.fresh(d)
	if out := s.apply(d, p); text(out.Outputs["release"].Value) != `"v2"` {
		t.Errorf("outputs %v", out.Outputs)
	}
	if found, err := d.Inspect(t.Context(), s.fresh(d)); err != nil || found.Stored.Resources != 1 {
		t.Errorf("the state: %+v, %v", found.Stored, err)
	}
}

// The console of this release takes no lock.
func TestAGroupLocksItsStatesWithNewerTerraform(t *testing.T) {
	t.Parallel()
	newer := func(c *Config) { c.Binary = testenv.Terraform(t, "1.15") }
	groupMeetsALock(t, newer)

	// A second prompt can hang, and app has two variables without a default.
	s := newSite(t, groupRoots())
	g := s.grouper(newer)
	p := s.planGroup(g, s.netAndApp())
	if out := s.applyGroup(g, p); statuses(out) != "net applied, app applied" {
		t.Fatalf("%s: %s", statuses(out), out.Error)
	}
	logs, err := filepath.Glob(filepath.Join(p.Target.RunDir, "members", "*", "hold", "*", "stdout"))
	if len(logs) != 2 {
		t.Fatalf("want the output of two locks, got %q, %v", logs, err)
	}
	for _, log := range logs {
		if output, err := os.ReadFile(log); strings.Count(string(output), "Enter a value") != 1 {
			t.Errorf("want one prompt, got %q, %v", output, err)
		}
	}
}
