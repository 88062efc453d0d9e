//go:build e2e || soak

package terraform

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestOpenTofuGetsVariablesInEveryCommand(t *testing.T) {
	testenv.OnPath(t, "tofu")
	s := newSite(t, map[string]string{
		"modules/prod/main.tf": `resource "terraform_data" "a" {}`, "roots/net/x.tfvars": `stage = "prod"`,
		"roots/net/main.tf": `variable "dir" {}
variable "stage" { default = "wrong" }
terraform {
  backend "local" { path = "${var.dir}/${var.stage}.tfstate" }
}
module "m" { source = "../../modules/${var.stage}" }
output "stage" { value = var.stage }`,
	})
	s.target.Root.BackendConfig, s.target.Root.VarFiles = nil, []string{"x.tfvars"}
	s.target.Vars = map[string]digest.Value{"dir": digest.StringOf(s.state)}
	d := s.driver(func(c *Config) { c.Binary = "tofu" })
	if out, err := d.Apply(t.Context(), s.plan(d), nil); err != nil || out.Error != "" {
		t.Fatal(out.Error, err)
	}
	if _, err := os.Stat(filepath.Join(s.state, "prod.tfstate")); err != nil {
		t.Error(err)
	}
	if outputs, err := d.Outputs(t.Context(), s.target); err != nil || outputs["stage"].Value.String() != `"prod"` {
		t.Errorf("outputs %v, %v", outputs, err)
	}
}
