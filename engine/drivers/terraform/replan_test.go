//go:build e2e || soak

package terraform

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

// replanned returns a saved plan of a root that writes who planned it, as if a provider had a token.
func (s *site) replanned(d *Driver) engine.Planned {
	s.target.Credentials, s.target.OtherIdentity = []string{"TF_VAR_who=reader"}, true
	s.target.Vars = map[string]digest.Value{"dir": digest.StringOf(s.state)}
	p := s.plan(d)
	p.Target.Credentials = []string{"TF_VAR_who=writer"}
	return p
}

func TestAProviderWithATokenAppliesANewPlan(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/auth/main.tf": `output "token" { value = "t" }`, "roots/net/main.tf": backend + `
variable "who" {}
variable "dir" {}
module "auth" { source = "./auth" }
provider "terraform" {
  alias = "unused"
  token = module.auth.token
}
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "printf ${var.who} >${var.dir}/who" }
}`})
	d := s.driver()
	p, refused := s.replanned(d), errors.New("not covered")
	p.Target.Accept = func(engine.Planned) error { return refused }
	_, err := d.Apply(t.Context(), p, nil)
	if who, _ := os.ReadFile(filepath.Join(s.state, "who")); !errors.Is(err, refused) || who != nil {
		t.Fatalf("a refused plan ended with %v, and wrote %q", err, who)
	}
	p.Target.Accept = func(engine.Planned) error { return nil }
	out := s.apply(d, p)
	if who, _ := os.ReadFile(filepath.Join(s.state, "who")); string(who) != "writer" {
		t.Errorf("applied as %q: %s", who, out.Error)
	}
}

func TestAProvisionerGetsTheTokenOfTheApply(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + `
variable "who" {}
variable "dir" {}
data "terraform_remote_state" "login" {
  backend  = "local"
  config   = { path = "login.json" }
  defaults = { value = var.who }
}
module "run" {
  source = "./run"
  dir    = var.dir
  value  = data.terraform_remote_state.login.outputs.value
}`, "roots/net/login.json": `{"version": 4, "serial": 1, "lineage": "l", "outputs": {}}`, "roots/net/run/main.tf": `
variable "dir" {}
variable "value" {}
resource "terraform_data" "a" {
  provisioner "local-exec" {
    command     = "printf $TOKEN >${var.dir}/who"
    environment = { TOKEN = var.value }
  }
}`})
	d := s.driver()
	p := s.replanned(d)
	p.Target.Accept = func(engine.Planned) error { return nil }
	out := s.apply(d, p)
	if who, _ := os.ReadFile(filepath.Join(s.state, "who")); string(who) != "writer" {
		t.Errorf("applied as %q: %s", who, out.Error)
	}
}
