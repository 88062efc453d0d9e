//go:build e2e || soak

package terraform

import (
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
